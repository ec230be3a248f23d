/* Shows the result of a simulation: the owning team, the rule, the urgency and the pages. */
import { element, labelOf } from "../lib/page.js";
import { duration, methodName, teamLink } from "../lib/paging_text.js";
import { when } from "../lib/times.js";
import { badge, banner, emptyState, facts, padded, panel, person, sentence, table } from "../lib/ui.js";

/**
 * @typedef {{event: string, at: string, after_ms: number, team: string, round: number, step: number, user?: string, receiver?: string,
 *   method?: string, continues_open_page?: boolean}} Entry
 * @typedef {{name: string, why: string}} Decision
 * @typedef {{at: string, site: string, team: Decision, rule: Decision, urgency: Decision, timeline: Entry[],
 *   end: {why: string, after_ms: number}, silences: {id: string, comment: string, starts_at: string, ends_at: string}[],
 *   not_simulated: string[]}} Simulation
 */

const URGENCIES = { high: "High", low: "Low", wait: "Waits for support hours" };

/** @param {Entry} e */
function recipient(e) {
  if (e.user) return person(e.user);
  return e.receiver ? badge(e.receiver, "neutral", "send") : badge("No one on call", "critical", "warning");
}

/** @param {Entry} e */
function method(e) {
  if (!e.method) return "";
  return [e.user ? `${e.receiver} ` : "", element("small", {}, methodName(e.method), e.continues_open_page ? " · updates the open page" : "")];
}

/** @param {Simulation} s */
function timeline(s) {
  const stepOf = (/** @type {Entry | undefined} */ e) => e && `${e.team} ${e.round} ${e.step}`;
  const firstOfStep = new Set(s.timeline.filter((e, n) => stepOf(e) !== stepOf(s.timeline[n - 1])));
  return panel("Pages if no one acknowledges", [
    s.timeline.length ? table("Pages", [
      { name: "Step", kind: "primary", cell: e => firstOfStep.has(e)
        ? [element("strong", {}, `Step ${e.step}`), " · ", teamLink(e.team), e.round > 1 ? `, round ${e.round}` : ""] : "" },
      { name: "After", kind: "bare", cell: e => `+${duration(e.after_ms)}` },
      { name: "Recipient", kind: "bare", cell: recipient },
      { name: "Contact method", kind: "bare", cell: method },
      { name: "Time", kind: "optional", cell: e => when(e.at) },
    ], s.timeline, e => ({ class: firstOfStep.has(e) ? "" : "same-step" })) : emptyState("muted", "No one would be paged"),
    element("p", { class: "panel-foot soft" }, `The timeline ends after ${duration(s.end.after_ms)}. ${sentence(s.end.why)}`)]);
}

/**
 * @param {Simulation} s
 * @param {string} [expected] The team whose view shows the result.
 * @returns {Node[]}
 */
export function simulationResult(s, expected) {
  /** @type {(d: Decision, shown: Node) => Node[]} */
  const explained = (d, shown) => [shown, element("div", { class: "soft" }, sentence(d.why))];
  const urgency = badge(labelOf(URGENCIES, s.urgency.name), s.urgency.name === "high" ? "critical" : "info");
  return [
    ...(expected && expected !== s.team.name ? [banner("info", `This alert belongs to ${s.team.name}, not to ${expected}.`)] : []),
    ...s.silences.map(silence => banner("warning", element("a", { href: `#/silences/${encodeURIComponent(silence.id)}` }, "A silence"),
      " matches this alert from ", when(silence.starts_at), " to ", when(silence.ends_at), `: ${silence.comment}`)),
    element("div", { class: "two simulation", "data-key": "simulation" },
      panel("Routing", [padded(facts([
        ["Owner", ...explained(s.team, teamLink(s.team.name))], ["Rule", ...explained(s.rule, element("strong", {}, s.rule.name))],
        ["Urgency", ...explained(s.urgency, urgency)], ["Fires at", when(s.at)],
      ]), element("p", { class: "soft" }, "The simulation does not consider:"),
      element("ul", { class: "soft" }, ...s.not_simulated.map(text => element("li", {}, text))))]),
      timeline(s)),
  ];
}
