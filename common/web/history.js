/* The history view, which searches the events that this node has recorded. It also answers the "Why?" link next to
 * an alert. */
import { complete } from "./complete.js";
import * as matchers from "./matchers.js";
import { shared } from "./members.js";
import { callApi, element } from "./page.js";
import { edge } from "./tier.js";
import { exact } from "./times.js";

/**
 * @typedef {{at_ms: number, what: string, fp?: string, to?: string, cause?: string, by?: string, from?: string, id?: string, hash?: string,
 *   created_by?: string, comment?: string, matchers?: string, maybe_twice?: string, tries?: number, alerts?: string[], alerts_n?: number,
 *   ended?: string[], ended_n?: number, incident?: string, title?: string, site?: string, user?: string, round?: number, step?: number}} Line
 * @typedef {{lines: Line[], alerts: Record<string, Record<string, string>>, more: boolean, next?: string}} HistoryResponse
 * @typedef {(Node | string)[]} Words
 */

const MAX_NAMED = 3; // Maximum number of alerts listed for one notification.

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
  if (l.by === "silence") return [element("a", { href: `#/silences/${encodeURIComponent(what)}` }, "a silence"), " silences it"];
  if (l.by === "inhibition") return [...alert(response, what), " inhibits it"];
  return [l.by === "active_time_interval" ? "its route is outside of its active_time_intervals" : `a time interval mutes it (${cause})`];
}

/**
 * @param {Line} l
 * @returns {string}
 */
function deliveryDetails(l) {
  return ` (${l.cause})${(l.tries || 0) > 1 ? `, attempt ${l.tries}` : ""}${l.maybe_twice ? `, perhaps a second time: ${l.maybe_twice.replace(/_/g, " ")}` : ""}`;
}

/**
 * Display text for the delivery results of a global node's messages.
 * @type {Record<string, string>}
 */
const DELIVERY_LABELS = { paged: "paged", page_refused: "NOT paged", told: "told", not_told: "not told", not_delivered: "not reached" };

/**
 * @param {Line} l
 * @returns {Words}
 */
function message(l) {
  const [name = "", by = ""] = (l.to || "").split("/"), round = (l.round || 0) > 1 ? ` of round ${l.round}` : "";
  return [element("strong", {}, l.user || name), ` ${DELIVERY_LABELS[l.what]}${l.user && by ? ` by ${by}` : ""}`, deliveryDetails({ ...l, cause: l.cause === "step" && l.step ? `step ${l.step}${round}` : l.cause })];
}

/**
 * Describes a user action on an incident, or a change of its state.
 * @param {Line} l
 * @returns {Words}
 */
function incidentEvent(l) {
  return [l.what.replace(/_/g, " "), ...(l.user ? [" by ", element("strong", {}, l.user)] : []), l.cause && l.cause !== l.title ? `: ${l.cause}` : ""];
}

const SKIP_REASONS = { ended: "it had ended before its group was due", known: "it knows, and has heard of no end since" };

/**
 * Renderers by event type. Other event types use a generic format.
 * @type {Record<string, (response: HistoryResponse, l: Line) => Words>}
 */
const RENDERERS = {
  fires: (response, l) => [...alert(response, l.fp), " fires"],
  ended: (response, l) => [...alert(response, l.fp), " has ended"],
  timed_out: (response, l) => [...alert(response, l.fp), " has ended: its source no longer repeated it"],
  muted: (response, l) => [...alert(response, l.fp), " is not sent: ", ...muteReason(response, l)],
  unmuted: (response, l) => [...alert(response, l.fp), " is no longer muted"],
  notified: (_, l) => [element("strong", {}, l.to || ""), ` notified${deliveryDetails(l)}`],
  not_notified: (_, l) => [element("strong", {}, `${l.to} NOT notified`), `, given up${deliveryDetails(l)}`],
  notified_by_another: (_, l) => [element("strong", {}, l.to || ""), " notified by another edge"],
  no_notification: (_, l) => [element("strong", {}, l.to || ""), ` is not notified: ${SKIP_REASONS[l.cause === "known" ? "known" : "ended"]}`],
  forwarded: (_, l) => [`Global node ${l.to} has taken it in`],
  not_forwarded: (_, l) => [`Global node ${l.to} does not take it (${l.cause})`],
  refused: (_, l) => [element("strong", {}, `Refused from ${l.from}`), `: ${l.cause}`],
  duty: (_, l) => [l.to ? `Global node ${l.to} pages for this site` : "No global node pages for this site"],
  silence: (_, l) => [element("a", { href: `#/silences/${encodeURIComponent(l.id || "")}` }, "Silence"),
    ` of ${l.created_by} for ${l.matchers} ${l.cause}${l.by ? ` by ${l.by}` : ""}${l.comment ? `: ${l.comment}` : ""}`],
  site: (_, l) => [element("strong", {}, l.site || ""), l.cause === "silent" ? " is silent: none of its edges is heard" : " is heard again"],
  site_affected: (_, l) => ["affects ", element("strong", {}, l.site || "")],
  configuration: (_, l) => [`Configuration ${l.hash} is in force${l.cause === "start" ? `: the ${edge ? "edge" : "node"} has started` : ""}`],
};

/**
 * @param {HistoryResponse} response
 * @param {Line} l
 * @returns {HTMLElement}
 */
function line(response, l) {
  const render = Object.hasOwn(RENDERERS, l.what) && RENDERERS[l.what], words = render ? render(response, l) : Object.hasOwn(DELIVERY_LABELS, l.what) ? message(l) : incidentEvent(l);
  const incident = l.incident ? [" · ", element("a", { href: `#/incidents/${encodeURIComponent(l.incident)}` }, l.title || "its incident")] : [];
  return element("li", {}, time(l), element("span", { class: "text" }, ...words,
    ...alertList(response, "fires", l.alerts, l.alerts_n), ...alertList(response, "over", l.ended, l.ended_n), ...incident));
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
    return [notified ? "Not notified again: " : "Nobody was notified: ", ...muteReason(response, muted), ", since ", time(muted), "."];
  const one = notified || notifiedByPeer;
  if (one) return [element("strong", {}, one.to || ""), " was notified at ", time(one), notified ? `: ${notified.cause}.` : ", by another edge of the cluster."];
  if (failed) return [`Nobody was notified: ${failed.to} did not accept it (${failed.cause}).`];
  const skipped = last.find(l => l.what === "no_notification" && [...l.alerts || [], ...l.ended || []].includes(fp));
  if (skipped) return [`Nobody was notified: ${skipped.to} ${skipped.cause === "known" ? "knows, and has heard of no end since" : "was not due before it ended"}.`];
  return ["Nobody has been notified yet: its group waits for group_wait or group_interval, or for another edge."];
}

/**
 * @param {URLSearchParams} address
 * @returns {HTMLElement}
 */
function filterForm(address) {
  const input = /** @type {HTMLInputElement} */ (element("input", { id: "filter", "aria-label": "Filter", spellcheck: "false", autocomplete: "off",
    autocapitalize: "off", placeholder: 'alertname="DiskFull", instance=~"db.*"', value: matchers.split(address.get("filter") || "").join(", ") }));
  const until = /** @type {HTMLInputElement} */ (element("input", { id: "until", "aria-label": "Until", class: "short", type: "datetime-local", value: address.get("until") || "" }));
  const form = element("form", { class: "acts" }, input, until, element("button", { type: "submit" }, "Show"), complete(input, true));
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
 * @param {URLSearchParams} address
 * @returns {Promise<Node[]>}
 */
export async function history(address) {
  const params = new URLSearchParams({ limit: "100" }), until = address.get("until"), silence = address.get("silence");
  for (const name of ["silence", "incident", "before"]) if (address.get(name)) params.set(name, address.get(name) || "");
  if (until) params.set("until", new Date(until).toISOString());
  for (const one of matchers.split(address.get("filter") || "")) params.append("filter", one);
  /** @type {HistoryResponse} */
  const response = await callApi(`${edge ? "api/tocsin/v1" : "api/v1"}/history?${params}`);
  const fps = [...new Set(response.lines.flatMap(l => l.fp || []))], only = edge && address.get("filter") && fps.length === 1 ? fps[0] : "";
  const earlier = new URLSearchParams(address);
  earlier.set("before", response.next || "");
  document.title = silence ? "What a silence did" : "History";
  return [
    element("h1", {}, document.title), filterForm(address),
    ...(only && !address.get("before") ? [element("p", { id: "why", class: "text lead" }, ...reason(response, only))] : []),
    response.lines.length ? element("ol", { class: "story plain" }, ...response.lines.map(l => line(response, l))) : element("p", { class: "empty" }, "Nothing is remembered of that."),
    element("p", {}, ...(response.more ? [element("a", { href: `#/history?${earlier}` }, "Earlier")] : [])),
  ];
}
