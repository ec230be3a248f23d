/* Renders the lines of a postmortem. A line stands for one or more similar events, and expands to list them. */
import { icon } from "../lib/icons.js";
import { eventLook } from "../incidents/incident_timeline.js";
import { displayName } from "../lib/names.js";
import { count, element } from "../lib/page.js";
import { exact } from "../lib/times.js";
import { button } from "../lib/ui.js";

/**
 * @typedef {{at: string, what: string, label: string, incident?: string, title?: string, site?: string, who?: string, text?: string}} Entry
 * @typedef {Entry & {until: string, events: number[]}} Line
 */

const ROWS_PER_STEP = 100;
// The text of these events is a list of labels or a routine reason, so it appears only when the line is expanded.
const ROUTINE = new Set(["alert firing", "alert resolved", "paged"]);
const TO_RECIPIENT = new Set(["paged", "page unconfirmed", "page refused", "not delivered", "told", "not told", "owner"]);

/**
 * Creates a list that renders its rows in batches.
 * @template Row
 * @param {Record<string, string>} attributes
 * @param {Row[]} rows
 * @param {(row: Row) => HTMLElement} render
 */
function batchedList(attributes, rows, render) {
  const left = [...rows], more = element("li", { class: "acts" }, button("Show more", showMore)), list = element("ol", attributes, more);
  function showMore() {
    more.before(...left.splice(0, ROWS_PER_STEP).map(render));
    if (!left.length) more.remove();
  }
  showMore();
  return list;
}

/** @param {Entry} e */
function eventRow(e) {
  const who = e.who?.replace(/^[^/]+/, user => displayName(user)).replace("/", " via ");
  const link = e.incident ? [element("a", { href: `#/incidents/${encodeURIComponent(e.incident)}` }, e.title || e.incident), " "] : [];
  return element("li", {}, exact(e.at), element("div", {}, ...link, element("bdi", {}, [e.site, who, e.text].filter(Boolean).join(" · "))));
}

/** @param {Line} line */
function lineSummary({ at, until, what, label, title, site, who, text, events }) {
  const [shape, tone] = eventLook(what), end = exact(until), lasts = end.textContent !== exact(at).textContent;
  const names = who?.replace(/[^, ]+(?=,|$| and \d+ more$)/g, user => displayName(user));
  const preposition = !TO_RECIPIENT.has(what) ? " by " : label.startsWith("paged") ? ": " : " to ";
  return element("summary", { class: tone }, exact(at), icon(shape),
    element("span", { class: "line-text" },
      element("strong", {}, label.charAt(0).toUpperCase() + label.slice(1)),
      ...(names ? [preposition, element("bdi", {}, names)] : []), ...(site ? [" at ", element("bdi", {}, site)] : []),
      ...(text && !ROUTINE.has(what) ? [": ", element("bdi", { class: "text" }, text)] : []),
      element("small", {}, ...(events.length > 1 ? [count(events.length, "event"), ...(lasts ? [" until ", end] : []), title ? " · " : ""] : []),
        element("bdi", {}, title || ""))),
    icon("right"));
}

/**
 * @param {string} id
 * @param {Line[]} lines
 * @param {Entry[]} events The events that the lines refer to.
 * @returns {HTMLElement}
 */
export function lineList(id, lines, events) {
  return batchedList({ id, class: "postmortem-lines" }, lines, line => {
    const details = element("details", {}, lineSummary(line));
    details.addEventListener("toggle", () => details.append(batchedList({}, line.events.flatMap(n => events[n] || []), eventRow)), { once: true });
    return element("li", {}, details);
  });
}
