/* The timeline of an incident, newest entry first. Automatic events that repeat between two user actions are shown once. */
import { eventLabel, isTargetEvent, pageReason } from "../history/history.js";
import { icon } from "../lib/icons.js";
import { displayName } from "../lib/names.js";
import { count, element } from "../lib/page.js";
import { exact } from "../lib/times.js";
import { badge } from "../lib/ui.js";

/**
 * @typedef {import("./incident.js").Entry} Entry
 * @typedef {{entry: Entry, times: number, since: string}} Folded `entry` is the latest occurrence.
 */

/** @type {Map<string, [import("../lib/icons.js").IconName, import("../lib/ui.js").Tone]>} */
const LOOKS = new Map([
  ["opened", ["warning", "warning"]], ["reopened", ["warning", "warning"]], ["new alerts", ["bell", "warning"]],
  ["acknowledged", ["eye", "info"]], ["unacknowledged", ["history", "warning"]], ["resolved", ["check", "fine"]],
  ["note", ["note", "info"]], ["escalated", ["up", "info"]], ["responder", ["people", "info"]], ["reassigned", ["route", "info"]],
  ["attached", ["route", "info"]], ["detached", ["eye", "info"]], ["released", ["route", "info"]],
  ["cause", ["route", "info"]], ["update", ["send", "info"]],
  ["step", ["up", "neutral"]], ["paged", ["bell", "neutral"]], ["told", ["send", "neutral"]], ["site affected", ["server", "neutral"]],
  ["deferred", ["clock", "neutral"]], ["inhibited", ["muted", "neutral"]], ["owner", ["route", "neutral"]],
  ["page refused", ["cross", "critical"]], ["not delivered", ["cross", "critical"]], ["nobody", ["cross", "critical"]],
  ["page unconfirmed", ["bell", "warning"]], ["not told", ["cross", "warning"]], ["exhausted", ["warning", "warning"]],
  ["alert firing", ["bell", "critical"]], ["alert resolved", ["check", "fine"]],
  ["site unreachable", ["server", "critical"]], ["site reachable", ["server", "fine"]],
]);

/**
 * @param {string} what
 * @returns {[import("../lib/icons.js").IconName, import("../lib/ui.js").Tone]}
 */
export function eventLook(what) {
  return LOOKS.get(what) || ["info", "neutral"];
}

/** @param {Entry} e */
function eventName(e) {
  return e.what.replace(/ /g, "_");
}

/**
 * @param {Entry[]} entries Oldest first.
 * @returns {Folded[]} Newest first.
 */
function fold(entries) {
  /** @type {Folded[]} */
  const folded = [];
  /** @type {Map<string, Folded>} */
  const seen = new Map();
  for (const entry of [...entries].reverse()) {
    if (entry.who && !isTargetEvent(eventName(entry))) seen.clear();
    const key = JSON.stringify([entry.what, entry.who, entry.what === "step" ? entry.text?.replace(/, round \d+/, "") : entry.text]);
    const later = seen.get(key) || { entry, times: 0, since: "" };
    if (!later.times++) folded.push(later);
    later.since = entry.at;
    seen.set(key, later);
  }
  return folded;
}

/** @param {Folded} folded */
function row({ entry: e, times, since }) {
  const event = eventName(e), who = isTargetEvent(event) ? e.who?.replace(/^(.*?)\//, (_, user) => `${displayName(user)} via `) : e.who && displayName(e.who);
  const text = !["paged", "page_unconfirmed"].includes(event) ? e.text : e.text && e.text !== "step" && pageReason(e.text);
  const [shape, tone] = eventLook(e.what);
  return element("li", { class: tone }, element("span", { class: "marker" }, icon(shape)),
    element("div", {}, element("span", { class: "text" }, ...eventLabel(event, who, "bdi"), ...(text ? [": ", element("bdi", { class: "remark" }, text)] : [])),
      ...(times > 1 ? [element("small", {}, " ", badge(`${times} times`, "neutral"), " since ", exact(since))] : [])),
    exact(e.at));
}

/**
 * @param {Entry[]} entries Oldest first.
 * @param {number} leftOut Number of entries that the node omitted.
 * @returns {HTMLElement}
 */
export function timeline(entries, leftOut = 0) {
  return element("ol", { class: "timeline-events" }, ...fold(entries).map(row),
    ...(leftOut > 0 ? [element("li", { class: "soft" }, `${count(leftOut, "older event")} not shown`)] : []));
}
