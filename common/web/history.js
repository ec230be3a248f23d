/* The history view, which searches the events that this node has recorded. It also answers the "Why?" link next to
 * an alert. */
import { complete } from "./complete.js";
import * as matchers from "./matchers.js";
import { shared } from "./members.js";
import { ask, element } from "./page.js";
import { edge } from "./tier.js";
import { exact } from "./times.js";

/**
 * @typedef {{at_ms: number, what: string, fp?: string, to?: string, cause?: string, by?: string, from?: string, id?: string, hash?: string,
 *   created_by?: string, comment?: string, matchers?: string, maybe_twice?: string, tries?: number, alerts?: string[], alerts_n?: number,
 *   ended?: string[], ended_n?: number, incident?: string, title?: string, site?: string, user?: string, round?: number, step?: number}} Line
 * @typedef {{lines: Line[], alerts: Record<string, Record<string, string>>, more: boolean, next?: string}} Said
 * @typedef {(Node | string)[]} Words
 */

const NAMED = 3; // Maximum number of alerts listed for one notification.

/**
 * @param {Line} l
 * @returns {HTMLElement}
 */
function time(l) {
  const date = new Date(l.at_ms);
  return exact(Number.isNaN(date.getTime()) ? String(l.at_ms) : date.toISOString());
}

/**
 * @param {Said} said
 * @param {string} [fp]
 * @param {Record<string, string>} [known] Labels to omit because the other listed alerts share them.
 * @returns {Words}
 */
function alert(said, fp = "", known = {}) {
  const labels = said.alerts[fp];
  if (!labels) return [fp ? `alert ${fp}` : ""];
  const { alertname = "(no name)", ...rest } = labels, more = matchers.of(Object.fromEntries(Object.entries(rest).filter(([name]) => known[name] === undefined)));
  return [element("a", { href: `#/history?${matchers.filter(matchers.of(labels))}` }, alertname), more.length ? element("small", { class: "soft" }, ` ${more.join(", ")}`) : ""];
}

/**
 * @param {Said} said
 * @param {string} word
 * @param {string[]} [fps]
 * @param {number} [n]
 * @returns {Words}
 */
function several(said, word, fps = [], n = fps.length) {
  if (!n) return [];
  const named = fps.slice(0, NAMED), known = shared(named.map(fp => said.alerts[fp] || {}));
  return [` · ${word}: `, ...named.flatMap((fp, i) => [i ? ", " : "", ...alert(said, fp, known)]), n > named.length ? ` and ${n - named.length} more` : ""];
}

/**
 * @param {Said} said
 * @param {Line} l
 * @returns {Words}
 */
function mute(said, l) {
  const cause = l.cause || "", what = cause.slice(cause.indexOf(":") + 1);
  if (l.by === "silence") return [element("a", { href: `#/silences/${encodeURIComponent(what)}` }, "a silence"), " silences it"];
  if (l.by === "inhibition") return [...alert(said, what), " inhibits it"];
  return [l.by === "active_time_interval" ? "its route is outside of its active_time_intervals" : `a time interval mutes it (${cause})`];
}

/**
 * @param {Line} l
 * @returns {string}
 */
function how(l) {
  return ` (${l.cause})${(l.tries || 0) > 1 ? `, attempt ${l.tries}` : ""}${l.maybe_twice ? `, perhaps a second time: ${l.maybe_twice.replace(/_/g, " ")}` : ""}`;
}

/**
 * Display text for the delivery results of a global node's messages.
 * @type {Record<string, string>}
 */
const SENT = { paged: "paged", page_refused: "NOT paged", told: "told", not_told: "not told", not_delivered: "not reached" };

/**
 * @param {Line} l
 * @returns {Words}
 */
function message(l) {
  const [name = "", by = ""] = (l.to || "").split("/"), round = (l.round || 0) > 1 ? ` of round ${l.round}` : "";
  return [element("strong", {}, l.user || name), ` ${SENT[l.what]}${l.user && by ? ` by ${by}` : ""}`, how({ ...l, cause: l.cause === "step" && l.step ? `step ${l.step}${round}` : l.cause })];
}

/**
 * Describes a user action on an incident, or a change of its state.
 * @param {Line} l
 * @returns {Words}
 */
function deed(l) {
  return [l.what.replace(/_/g, " "), ...(l.user ? [" by ", element("strong", {}, l.user)] : []), l.cause && l.cause !== l.title ? `: ${l.cause}` : ""];
}

const UNSAID = { ended: "it had ended before its group was due", known: "it knows, and has heard of no end since" };

/**
 * Renderers by event type. Other event types use a generic format.
 * @type {Record<string, (said: Said, l: Line) => Words>}
 */
const SAYS = {
  fires: (said, l) => [...alert(said, l.fp), " fires"],
  ended: (said, l) => [...alert(said, l.fp), " has ended"],
  timed_out: (said, l) => [...alert(said, l.fp), " has ended: its source no longer repeated it"],
  muted: (said, l) => [...alert(said, l.fp), " is not sent: ", ...mute(said, l)],
  unmuted: (said, l) => [...alert(said, l.fp), " is no longer muted"],
  notified: (_, l) => [element("strong", {}, l.to || ""), ` notified${how(l)}`],
  not_notified: (_, l) => [element("strong", {}, `${l.to} NOT notified`), `, given up${how(l)}`],
  notified_by_another: (_, l) => [element("strong", {}, l.to || ""), " notified by another edge"],
  no_notification: (_, l) => [element("strong", {}, l.to || ""), ` is not notified: ${UNSAID[l.cause === "known" ? "known" : "ended"]}`],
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
 * @param {Said} said
 * @param {Line} l
 * @returns {HTMLElement}
 */
function line(said, l) {
  const says = Object.hasOwn(SAYS, l.what) && SAYS[l.what], words = says ? says(said, l) : Object.hasOwn(SENT, l.what) ? message(l) : deed(l);
  const incident = l.incident ? [" · ", element("a", { href: `#/incidents/${encodeURIComponent(l.incident)}` }, l.title || "its incident")] : [];
  return element("li", {}, time(l), element("span", { class: "text" }, ...words,
    ...several(said, "fires", l.alerts, l.alerts_n), ...several(said, "over", l.ended, l.ended_n), ...incident));
}

/**
 * Explains why a notification was or was not sent the last time the alert fired.
 * @param {Said} said
 * @param {string} fp
 * @returns {Words}
 */
function reason(said, fp) {
  const begun = said.lines.findIndex(l => l.what === "fires" && l.fp === fp), last = begun < 0 ? said.lines : said.lines.slice(0, begun);
  /** @type {(what: string) => Line | undefined} */
  const find = what => last.find(l => l.what === what && (l.fp === fp || l.alerts?.includes(fp)));
  const told = find("notified"), muted = find("muted"), failed = find("not_notified"), left = find("notified_by_another");
  if (muted && (!told || last.indexOf(muted) < last.indexOf(told)))
    return [told ? "Not notified again: " : "Nobody was notified: ", ...mute(said, muted), ", since ", time(muted), "."];
  const one = told || left;
  if (one) return [element("strong", {}, one.to || ""), " was notified at ", time(one), told ? `: ${told.cause}.` : ", by another edge of the cluster."];
  if (failed) return [`Nobody was notified: ${failed.to} did not accept it (${failed.cause}).`];
  const unsaid = last.find(l => l.what === "no_notification" && [...l.alerts || [], ...l.ended || []].includes(fp));
  if (unsaid) return [`Nobody was notified: ${unsaid.to} ${unsaid.cause === "known" ? "knows, and has heard of no end since" : "was not due before it ended"}.`];
  return ["Nobody has been notified yet: its group waits for group_wait or group_interval, or for another edge."];
}

/**
 * @param {URLSearchParams} address
 * @returns {HTMLElement}
 */
function choice(address) {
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
  const asked = new URLSearchParams({ limit: "100" }), until = address.get("until"), silence = address.get("silence");
  for (const name of ["silence", "incident", "before"]) if (address.get(name)) asked.set(name, address.get(name) || "");
  if (until) asked.set("until", new Date(until).toISOString());
  for (const one of matchers.split(address.get("filter") || "")) asked.append("filter", one);
  /** @type {Said} */
  const said = await ask(`${edge ? "api/tocsin/v1" : "api/v1"}/history?${asked}`);
  const fps = [...new Set(said.lines.flatMap(l => l.fp || []))], only = edge && address.get("filter") && fps.length === 1 ? fps[0] : "";
  const earlier = new URLSearchParams(address);
  earlier.set("before", said.next || "");
  document.title = silence ? "What a silence did" : "History";
  return [
    element("h1", {}, document.title), choice(address),
    ...(only && !address.get("before") ? [element("p", { id: "why", class: "text lead" }, ...reason(said, only))] : []),
    said.lines.length ? element("ol", { class: "story plain" }, ...said.lines.map(l => line(said, l))) : element("p", { class: "empty" }, "Nothing is remembered of that."),
    element("p", {}, ...(said.more ? [element("a", { href: `#/history?${earlier}` }, "Earlier")] : [])),
  ];
}
