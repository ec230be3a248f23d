/* Renders the alerts of an incident. Labels and annotations that all alerts share are shown once, so that the
 * differences stand out. */
import * as matchers from "./matchers.js";
import { count, element, link } from "./page.js";
import { age } from "./times.js";

/** @typedef {import("./incident.js").Member} Member */

const MAX_SHOWN = 50; // Further alerts are only counted.
const LEADING_ANNOTATIONS = ["summary", "message", "description", "runbook_url"]; // These annotations are shown first, in this order.

/**
 * Returns the entries that all the records share. The result is empty if there are fewer than two records.
 * @param {Record<string, string>[]} all
 * @returns {Record<string, string>}
 */
export function shared(all) {
  const [first = {}, ...rest] = all;
  return Object.fromEntries(Object.entries(first).filter(([name, value]) => rest.length && rest.every(one => one[name] === value)));
}

/**
 * Returns the history filter for an alert. The site label is omitted, because the history stores the labels as the
 * edge sent them, without the site label that global nodes add.
 * @param {Record<string, string>} labels
 * @returns {string}
 */
export function historyFilter(labels) {
  const { site: _, ...rest } = labels;
  return matchers.filter(matchers.of(rest));
}

/**
 * @param {Record<string, string>} texts
 * @param {Record<string, string>} known
 * @returns {[string, string][]}
 */
function unsharedEntries(texts, known) {
  /** @type {(name: string) => number} */
  const place = name => (LEADING_ANNOTATIONS.indexOf(name) + 1 || LEADING_ANNOTATIONS.length + 1);
  return Object.entries(texts).filter(([name]) => known[name] === undefined).sort(([a], [b]) => place(a) - place(b));
}

/**
 * @param {[string, string][]} notes
 * @returns {HTMLElement[]}
 */
function annotationLines(notes) {
  return notes.filter(([, text]) => text).map(([name, text]) => {
    if (LEADING_ANNOTATIONS.indexOf(name) >= 0 && name !== "runbook_url") return element("div", { class: name === "description" ? "text soft" : "text" }, text);
    const what = name === "runbook_url" ? "Runbook" : "", to = link(text, what || text);
    return element("div", { class: "text" }, ...(what && to instanceof Node ? [to] : [`${what || name}: `, to]));
  });
}

/**
 * @param {[string, string][]} labels
 * @returns {string}
 */
function list(labels) {
  return labels.map(([name, value]) => `${name}="${value}"`).join(", ");
}

/**
 * Converts a suppression cause from the API, such as "silence:ID", to the alert's state.
 * @param {string} cause
 * @returns {string}
 */
function suppressedState(cause) {
  return cause.startsWith("silence:") ? "silenced" : cause.startsWith("inhibited:") ? "inhibited" : "muted";
}

/**
 * @param {Member} m
 * @param {Record<string, string>} labels Labels that all the alerts share.
 * @param {Record<string, string>} notes
 * @returns {HTMLElement}
 */
function row(m, labels, notes) {
  const { instance = "", site: _, ...more } = Object.fromEntries(unsharedEntries(m.labels, labels)), fires = m.state === "firing" && !m.suppressed;
  const state = fires ? [] : [element("span", { class: "badge", title: m.suppressed || "" }, m.suppressed ? suppressedState(m.suppressed) : m.state)];
  return element("li", { class: `item ${fires ? m.labels.severity || "" : ""}`, "data-key": `${m.site} ${m.node} ${list(Object.entries(m.labels))}` },
    element("div", { class: "line" }, element("strong", { class: "who" }, m.site), ...(instance ? [element("span", { class: "who" }, instance)] : []), ...state, age(m.starts_at)),
    ...annotationLines(unsharedEntries(m.annotations, notes)),
    ...(Object.keys(more).length ? [element("div", { class: "labels" }, list(Object.entries(more)))] : []));
}

/**
 * @param {Member[]} all
 * @param {number} left Number of alerts that the node omitted.
 * @returns {HTMLElement[]}
 */
export function members(all, left) {
  const fires = all.filter(m => m.state !== "resolved"), some = (fires.length ? fires : all).slice(0, MAX_SHOWN);
  const labels = shared(some.map(m => m.labels)), notes = shared(some.map(m => m.annotations)), rest = all.length + left - some.length;
  if (!some.length && rest <= 0) return [];
  return [
    element("h2", {}, fires.length ? `Firing alerts (${fires.length})` : "Alerts"),
    ...annotationLines(unsharedEntries(notes, {})),
    ...(Object.keys(labels).length ? [element("p", { class: "labels" }, list(Object.entries(labels)))] : []),
    ...(some.length ? [element("ul", { class: "plain list" }, ...some.map(m => row(m, labels, notes)))] : []),
    ...(rest > 0 ? [element("p", { class: "soft" }, `${count(rest, "more alert")} not shown`)] : []),
  ];
}
