/* The history view, which searches the events that this node has recorded and explains why a notification was or was
 * not sent. The incident timeline uses the same display text for its events. */
import { complete } from "../lib/complete.js";
import { icon } from "../lib/icons.js";
import * as matchers from "../lib/matchers.js";
import { shared } from "../incidents/members.js";
import { displayName } from "../lib/names.js";
import { ApiError, callApi, element, labelOf } from "../lib/page.js";
import { edge } from "../tier.js";
import { exact } from "../lib/times.js";
import { banner, emptyState, field, heading } from "../lib/ui.js";

/**
 * @typedef {{at_ms: number, what: string, fp?: string, to?: string, cause?: string, by?: string, from?: string, id?: string, hash?: string,
 *   created_by?: string, comment?: string, matchers?: string, maybe_twice?: string, tries?: number, entries?: number, alerts?: string[], alerts_n?: number,
 *   ended?: string[], ended_n?: number, incident?: string, title?: string, site?: string, user?: string, team?: string, round?: number,
 *   step?: number}} Line
 * @typedef {{lines: Line[], alerts: Record<string, Record<string, string>>, more: boolean, next?: string}} HistoryResponse
 * @typedef {(Node | string)[]} Words
 */

const MAX_NAMED = 3; // Maximum number of alerts listed for one notification.

/**
 * Display text for incident events in which the named user, receiver, site or team is the target.
 * @type {Record<string, string>}
 */
const TARGET_EVENTS = {
  paged: "Paged",
  page_unconfirmed: "Sent an unconfirmed page to",
  page_refused: "Failed to page",
  not_delivered: "Page not delivered to",
  told: "Follow-up sent to",
  not_told: "Failed to send a follow-up to",
  site_affected: "Affected site:",
  owner: "Owning team changed to",
};

/** Display text for all other incident events. If such an event names a user, that user performed the action. */
const EVENTS = {
  opened: "Triggered",
  reopened: "Reopened",
  acknowledged: "Acknowledged",
  unacknowledged: "Unacknowledged",
  resolved: "Resolved",
  superseded: "Replaced by another incident",
  note: "Note added",
  escalated: "Escalated",
  responder: "Responder added",
  reassigned: "Reassigned",
  attached: "Attached",
  detached: "Taken back",
  released: "Attachment ended without a page",
  cause: "Marked as the cause",
  update: "Update",
  step: "Escalation step started",
  nobody: "No one to page",
  exhausted: "Escalation ended",
  deferred: "Deferred until support hours",
  inhibited: "Inhibited",
  uninhibited: "Inhibition ended",
  severity: "Severity increased",
  threshold: "Number of affected sites increased",
  new_alerts: "New alerts",
};

// The API names these settings as the user when they cause an action.
const AUTOMATIC_ACTORS = ["ack_timeout", "attachment", "outage_alarm", "reload", "reopen_window", "snooze"];

// tocsinctl uses the same texts (global/core/views/incidents/event_text.c).
const PAGE_REASONS = {
  step: "escalation step",
  ack_ended: "the acknowledgement or snooze ended",
  suppression_ended: "a silence or inhibition ended",
  shift_change: "the on-call shift changed",
  owner: "the owning team changed",
  given: "the incident was reassigned",
  new_alerts: "new alerts fired after the acknowledgement",
  reopened: "the incident was reopened",
  firing_again: "the incident was resolved but is firing again",
  severity: "the severity increased",
  threshold: "the incident spread to more sites",
  urgency: "the urgency was raised",
  support_hours: "support hours began",
  responder: "asked to respond",
  standby: "sent on standby",
};

const PAGE_REASON_SUFFIXES = { reminder: "reminder", redial: "second call after a busy signal" };

/** Reasons why a page or notification may have been sent twice. */
const DUPLICATE_CAUSES = {
  ambiguous_send: "the result of an earlier attempt is unknown",
  lost_answer: "the receiver's response was lost",
  restart: "the node restarted",
  takeover: "another global node took over paging",
  site_silent: "the site is unreachable",
  dc_split: "another global node may also be paging",
  peer_silent: "the responsible edge did not report sending it",
  peer_slow: "the responsible edge took too long",
  peer_failed: "another edge's attempt failed",
  peer_suspected: "the responsible edge was unreachable",
  peer_suspected_sending: "another edge became unreachable while sending it",
  peer_dead: "the responsible edge was down or disconnected",
  peer_dead_sending: "another edge crashed or disconnected while sending it",
};

/**
 * Returns true if the name in an incident event is its target, and false if it is the user who acted.
 * @param {string} event
 * @returns {boolean}
 */
export function isTargetEvent(event) {
  return Object.hasOwn(TARGET_EVENTS, event);
}

/**
 * Describes an incident event, such as "Paged ann" or "Acknowledged by ann".
 * @param {string} event The event's name in the history API, such as "page_refused".
 * @param {string | undefined} who
 * @param {string} tag The element that wraps `who`.
 * @returns {Words}
 */
export function eventLabel(event, who, tag) {
  if (isTargetEvent(event)) return [`${TARGET_EVENTS[event]} `, element(tag, {}, who || "(unknown)")];
  const label = labelOf(EVENTS, event);
  if (!who) return [label];
  return AUTOMATIC_ACTORS.includes(who) ? [`${label} automatically (${who})`] : [`${label} by `, element(tag, {}, who)];
}

/**
 * Translates the codes in the reason for a page. The text starts with a code such as "responder:1:reminder:2". In the
 * timeline, comma-separated remarks may follow, and the last one may end with the cause of a possible duplicate.
 * @param {string} text
 * @returns {string}
 */
export function pageReason(text) {
  const [code = "", ...remarks] = text.split(", "), [reason = "", ...suffixes] = code.split(":");
  return [labelOf(PAGE_REASONS, reason),
    ...Object.entries(PAGE_REASON_SUFFIXES).filter(([suffix]) => suffixes.includes(suffix)).map(([, label]) => label),
    ...remarks.map(remark => remark.replace(/: (\w+)$/, (_, cause) => `: ${labelOf(DUPLICATE_CAUSES, cause)}`))].join(", ");
}

/**
 * @param {Line} l
 * @returns {HTMLElement}
 */
function time(l) {
  const date = new Date(l.at_ms);
  return exact(Number.isNaN(date.getTime()) ? String(l.at_ms) : date.toISOString());
}

/**
 * @param {HistoryResponse} response
 * @param {string} [fp]
 * @param {Record<string, string>} [known] Labels to omit because the other listed alerts share them.
 * @returns {Words}
 */
function alert(response, fp = "", known = {}) {
  const labels = response.alerts[fp];
  if (!labels) return [fp ? `alert ${fp}` : ""];
  const { alertname = "(no name)", ...rest } = labels, more = matchers.of(Object.fromEntries(Object.entries(rest).filter(([name]) => known[name] === undefined)));
  return [element("a", { href: `#/history?${matchers.filter(matchers.of(labels))}` }, alertname), more.length ? element("small", { class: "soft" }, ` ${more.join(", ")}`) : ""];
}

/**
 * @param {HistoryResponse} response
 * @param {string} word
 * @param {string[]} [fps]
 * @param {number} [n]
 * @returns {Words}
 */
function alertList(response, word, fps = [], n = fps.length) {
  if (!n) return [];
  const named = fps.slice(0, MAX_NAMED), known = shared(named.map(fp => response.alerts[fp] || {}));
  return [` · ${word}: `, ...named.flatMap((fp, i) => [i ? ", " : "", ...alert(response, fp, known)]), n > named.length ? ` and ${n - named.length} more` : ""];
}

/**
 * @param {HistoryResponse} response
 * @param {Line} l
 * @returns {Words}
 */
function muteReason(response, l) {
  const cause = l.cause || "", what = cause.slice(cause.indexOf(":") + 1);
  if (l.by === "silence") return ["it matches ", element("a", { href: `#/silences/${encodeURIComponent(what)}` }, "a silence")];
  if (cause === "muted:group_wait") return ["it is waiting for its route's group_wait"];
  if (l.by === "inhibition") return ["it is inhibited by ", ...alert(response, what)];
  return [l.by === "active_time_interval" ? "its route is outside its active time intervals" : `it is muted by time interval ${what}`];
}

/**
 * @param {Line} l
 * @returns {string}
 */
function deliveryDetails(l) {
  const duplicate = l.maybe_twice ? `, possible duplicate: ${labelOf(DUPLICATE_CAUSES, l.maybe_twice)}` : "";
  return `${l.cause ? ` (${l.cause})` : ""}${(l.tries || 0) > 1 ? `, attempt ${l.tries}` : ""}${duplicate}`;
}

/**
 * Describes the result of a page or a follow-up notification.
 * @param {Line} l
 * @returns {Words}
 */
function message(l) {
  const [name = "", by = ""] = (l.to || "").split("/"), round = (l.round || 0) > 1 ? ` of round ${l.round}` : "";
  const cause = l.cause === "step" && l.step ? `step ${l.step}${round}` : ["paged", "page_unconfirmed"].includes(l.what) ? pageReason(l.cause || "") : l.cause;
  return [...eventLabel(l.what, l.user ? displayName(l.user) : name, "strong"), l.user && by ? ` via ${by}` : "", deliveryDetails({ ...l, cause })];
}

/**
 * Describes a user action on an incident, or a change of its state.
 * @param {Line} l
 * @returns {Words}
 */
function incidentEvent(l) {
  const who = l.what === "owner" ? l.team : l.what === "site_affected" ? l.site : l.user && displayName(l.user);
  return [...eventLabel(l.what, who, "strong"), l.cause && l.cause !== l.title ? `: ${l.cause}` : ""];
}

/**
 * Explains why a receiver was not notified.
 * @param {Line} l
 * @returns {string}
 */
function skipReason(l) {
  return l.cause === "known" ? "it was notified of an earlier firing and has not received a resolved notification since"
    : "the alert resolved before the notification was due";
}

/**
 * Adds a space after each comma outside quotes, so that a narrow screen breaks the line between two matchers.
 * @param {string} text
 * @returns {string}
 */
function spaceMatchers(text) {
  return text.replace(/"(?:[^"\\]|\\.)*"?|, ?/g, part => part.startsWith(",") ? ", " : part);
}

const SILENCE_CHANGES = { made: "created", changed: "updated" };
const CONFIGURATION_CHANGES = { start: "loaded at startup", reload: "reloaded", same: "is still active" };

/**
 * Renderers by event type. Other event types use a generic format.
 * @type {Record<string, (response: HistoryResponse, l: Line) => Words>}
 */
const RENDERERS = {
  fires: (response, l) => [...alert(response, l.fp), " started firing"],
  ended: (response, l) => [...alert(response, l.fp), " resolved"],
  timed_out: (response, l) => [...alert(response, l.fp), " resolved because its sender stopped refreshing it"],
  muted: (response, l) => [...alert(response, l.fp), " was suppressed because ", ...muteReason(response, l)],
  unmuted: (response, l) => [...alert(response, l.fp), " is no longer suppressed"],
  notified: (_, l) => ["Notified ", element("strong", {}, l.to || ""), deliveryDetails(l)],
  not_notified: (_, l) => [element("strong", {}, `Failed to notify ${l.to}`), deliveryDetails(l)],
  notified_by_another: (_, l) => ["Another edge notified ", element("strong", {}, l.to || "")],
  no_notification: (_, l) => [element("strong", {}, l.to || ""), ` was not notified because ${skipReason(l)}`],
  forwarded: (_, l) => [`Forwarded to global node ${l.to}`],
  not_forwarded: (_, l) => [`Failed to forward to global node ${l.to} (${l.cause})`],
  refused: (_, l) => [element("strong", {}, `Rejected alerts from ${l.from}`), `: ${l.cause}`],
  duty: (_, l) => [l.to ? `Global node ${l.to} has paging duty for this site` : "No global node has paging duty for this site"],
  silence: (_, l) => [element("a", { href: `#/silences/${encodeURIComponent(l.id || "")}` }, "Silence"),
    ` for ${spaceMatchers(String(l.matchers))} ${labelOf(SILENCE_CHANGES, l.cause || "")}${l.by ? ` by ${displayName(l.by)}` : ""}`,
    l.created_by && l.created_by !== l.by ? ` (creator: ${displayName(l.created_by)})` : "", l.comment ? `: ${l.comment}` : ""],
  site: (_, l) => ["Site ", element("strong", {}, l.site || ""), l.cause === "silent" ? " became unreachable" : " is reachable again"],
  dropped: (_, l) => [`History entries that could not be written: ${l.entries}`],
  configuration: (_, l) => [`Configuration ${l.hash} ${labelOf(CONFIGURATION_CHANGES, l.cause || "loaded")}`],
};

/** @type {[import("../lib/icons.js").IconName, import("../lib/ui.js").Tone, string[]][]} The icon and tone of each event type. */
const MARKS = [
  ["pulse", "critical", ["fires", "opened", "reopened", "new_alerts", "site_affected"]],
  ["check", "fine", ["ended", "timed_out", "resolved"]],
  ["eye", "warning", ["acknowledged"]],
  ["send", "info", ["notified", "notified_by_another", "paged", "page_unconfirmed", "told"]],
  ["warning", "critical", ["not_notified", "not_forwarded", "refused", "dropped", "page_refused", "not_delivered", "not_told", "nobody", "exhausted"]],
  ["muted", "neutral", ["muted", "silence", "inhibited", "no_notification"]],
  ["up", "warning", ["escalated", "severity", "threshold"]],
  ["server", "neutral", ["site", "duty", "forwarded", "configuration"]],
  ["people", "neutral", ["owner", "responder", "reassigned"]],
  ["note", "neutral", ["note"]],
];

/** @param {Line} l */
function mark(l) {
  const [shape, tone] = MARKS.find(([, , types]) => types.includes(l.what)) || ["info", "neutral"];
  return element("span", { class: `history-mark ${tone}` }, icon(shape));
}

/**
 * @param {HistoryResponse} response
 * @param {Line} l
 * @returns {HTMLElement}
 */
function line(response, l) {
  const render = Object.hasOwn(RENDERERS, l.what) && RENDERERS[l.what], words = render ? render(response, l) : isTargetEvent(l.what) && l.to ? message(l) : incidentEvent(l);
  const incident = l.incident ? [" · ", element("a", { href: `#/incidents/${encodeURIComponent(l.incident)}` }, l.title || "View incident")] : [];
  return element("li", {}, time(l), mark(l), element("span", { class: "text" }, ...words,
    ...alertList(response, "firing", l.alerts, l.alerts_n), ...alertList(response, "resolved", l.ended, l.ended_n), ...incident));
}

/**
 * Explains why a notification was or was not sent the last time the alert fired.
 * @param {HistoryResponse} response
 * @param {string} fp
 * @returns {Words}
 */
function reason(response, fp) {
  const begun = response.lines.findIndex(l => l.what === "fires" && l.fp === fp), last = begun < 0 ? response.lines : response.lines.slice(0, begun);
  /** @type {(what: string) => Line | undefined} */
  const find = what => last.find(l => l.what === what && (l.fp === fp || l.alerts?.includes(fp)));
  const notified = find("notified"), muted = find("muted"), failed = find("not_notified"), notifiedByPeer = find("notified_by_another");
  if (muted && (!notified || last.indexOf(muted) < last.indexOf(notified)))
    return [`No ${notified ? "further " : ""}notification was sent for this alert because `, ...muteReason(response, muted), " (since ", time(muted), ")."];
  const one = notified || notifiedByPeer;
  if (one) return [element("strong", {}, one.to || ""), " was notified at ", time(one), notified ? ` (${notified.cause}).` : " by another edge in the cluster."];
  if (failed) return [`No one was notified because delivery to ${failed.to} failed (${failed.cause}).`];
  const skipped = last.find(l => l.what === "no_notification" && [...l.alerts || [], ...l.ended || []].includes(fp));
  if (skipped) return [`${skipped.to} was not notified because ${skipReason(skipped)}.`];
  return ["No notification has been sent yet. The alert's group is waiting for group_wait or group_interval to elapse, or for another edge to send it."];
}

/**
 * @param {URLSearchParams} address
 * @returns {HTMLElement}
 */
function filterForm(address) {
  const input = /** @type {HTMLInputElement} */ (element("input", { id: "filter", spellcheck: "false", autocomplete: "off",
    autocapitalize: "off", placeholder: 'alertname="DiskFull", instance=~"db.*"', value: matchers.split(address.get("filter") || "").join(", ") }));
  const until = /** @type {HTMLInputElement} */ (element("input", { id: "until", type: "datetime-local", value: address.get("until") || "" }));
  const form = element("form", { class: "acts search-form" }, field("Filter", input), field("Until", until),
    element("button", { type: "submit" }, "Search"), complete(input, true));
  form.addEventListener("submit", event => {
    event.preventDefault();
    input.defaultValue = input.value; // Mark the value as submitted, so that later typing counts as an unsent edit.
    const filter = matchers.split(input.value), next = `#/history?${filter.length ? matchers.filter(filter) : ""}${until.value ? `&until=${until.value}` : ""}`;
    // The URL is unchanged, so force a reload to show new events.
    if (location.hash === next) dispatchEvent(new HashChangeEvent("hashchange"));
    location.hash = next;
  });
  return form;
}

/**
 * @param {string | null} silence ID of the silence whose history is shown.
 * @param {string | null} incident ID of the incident whose history is shown.
 * @returns {HTMLElement}
 */
function historyHeading(silence, incident) {
  const title = document.title = silence ? "Silence history" : incident ? "Incident history" : "History";
  if (silence) return heading(title, { parent: ["Silence", `#/silences/${encodeURIComponent(silence)}`] });
  if (incident) return heading(title, { parent: ["Incident", `#/incidents/${encodeURIComponent(incident)}`] });
  return heading(title, { about: [edge ? "Alerts, notifications and silences at this edge, newest first." : "Incidents, pages and actions at this node, newest first."] });
}

/**
 * @param {URLSearchParams} address
 * @returns {Promise<Node[]>}
 */
export async function history(address) {
  const params = new URLSearchParams({ limit: "100" }), until = address.get("until"), silence = address.get("silence");
  for (const name of ["silence", "incident", "before"]) if (address.get(name)) params.set(name, address.get(name) || "");
  if (until) params.set("until", new Date(until).toJSON() || until); // The node reports an invalid time.
  for (const one of matchers.split(address.get("filter") || "")) params.append("filter", one);
  /** @type {HistoryResponse | ApiError} */
  const response = await callApi(`${edge ? "api/tocsin/v1" : "api/v1"}/history?${params}`).catch(e => {
    if (e instanceof ApiError && e.status === 400) return e;
    throw e;
  });
  const top = [historyHeading(silence, address.get("incident")), filterForm(address)];
  // Show the form so that the user can correct the filter.
  if (response instanceof ApiError) return [...top, element("p", { class: "wrong", role: "alert" }, response.message)];
  const fps = [...new Set(response.lines.flatMap(l => l.fp || []))], only = edge && address.get("filter") && fps.length === 1 ? fps[0] : "";
  const earlier = new URLSearchParams(address);
  earlier.set("before", response.next || "");
  return [
    ...top,
    ...(only && !address.get("before") ? [banner("info", element("span", { id: "why", class: "text" }, ...reason(response, only)))] : []),
    response.lines.length ? element("ol", { class: "list history" }, ...response.lines.map(l => line(response, l)))
      : emptyState("history", "No history entries found.", "Change the filter or the time. Each node records its own history, so another node may have more entries."),
    element("p", { class: "list-end" }, ...(response.more ? [element("a", { class: "button", href: `#/history?${earlier}` }, "Show older entries")] : [])),
  ];
}
