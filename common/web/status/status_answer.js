/* The answer of "tocsinctl status", which the status view of a global node shows. */
import { callApi, element } from "../lib/page.js";
import { when } from "../lib/times.js";
import { badge, banner, button, panel, refreshView, table } from "../lib/ui.js";

/**
 * @typedef {"ok" | "warning" | "critical" | "unknown"} State
 * @typedef {{name: string, state: string, version: string}} Member
 * @typedef {{site: string, group: string, paging_node: string, probe_ms?: number, edges: Member[]}} Site
 * @typedef {object} Answer
 * @property {State} state
 * @property {string} summary
 * @property {string} checked_at
 * @property {{name: string, title: string, state: State, summary: string}[]} checks
 * @property {{state: State, problem: string, action: string}[]} problems
 * @property {{note: string, action: string}[]} notes
 * @property {Member[]} nodes
 * @property {Site[]} sites
 * @property {{name: string, site: string, last_delivered_at?: string}[]} receivers
 */

/** @typedef {[string, import("../lib/ui.js").Tone, import("../lib/icons.js").IconName]} Look */
/** @type {Record<string, Look>} */
const LOOKS = {
  ok: ["OK", "fine", "check"], warning: ["Warning", "warning", "warning"], critical: ["Critical", "critical", "warning"],
  up: ["Up", "fine", "check"], down: ["Down", "critical", "warning"],
};

/** @type {(state: string) => Look} */
const lookOf = state => LOOKS[state] ?? ["Unknown", "neutral", "help"];
/** @param {string} state */
const badgeOf = state => badge(...lookOf(state));

/**
 * A check makes every edge send a probe, so the view's refreshes reuse a recent one.
 * @returns {Promise<Answer>}
 */
export function loadAnswer() {
  return callApi("api/v1/status?max_age=15s");
}

async function checkAgain() {
  await callApi("api/v1/status");
  refreshView();
}

/** @param {Answer} answer */
export function answerPanels({ state, summary, checked_at: checkedAt, checks, problems, notes, receivers }) {
  return [
    banner(lookOf(state)[1], element("strong", { id: "verdict" }, `${lookOf(state)[0]}: ${summary}`), " Checked ", when(checkedAt), "."),
    ...(problems.length ? [panel("Problems", [table("Problems", [
      { name: "State", kind: "bare", cell: p => badgeOf(p.state) },
      { name: "Problem", kind: "bare wide", cell: p => element("div", { class: "text" }, p.problem) },
      { name: "Next step", kind: "wide", cell: p => element("div", { class: "text" }, p.action) },
    ], problems)])] : []),
    ...(notes.length ? [panel("Notes", [table("Notes", [
      { name: "Note", kind: "bare wide", cell: n => element("div", { class: "text" }, n.note) },
      { name: "Next step", kind: "wide", cell: n => element("div", { class: "text" }, n.action) },
    ], notes)])] : []),
    panel("Checks", [table("Checks", [
      { name: "Check", kind: "bare", cell: c => element("strong", {}, c.title) },
      { name: "State", kind: "bare", cell: c => badgeOf(c.state) },
      { name: "Details", kind: "bare wide", cell: c => c.summary },
    ], checks)], button("Check again", checkAgain, { attributes: { id: "check-again" } })),
    ...(receivers.length ? [panel("Receivers", [table("Receivers", [
      { name: "Receiver", kind: "bare", cell: r => element("div", { class: "text" }, r.name) },
      { name: "Sent from", cell: r => r.site || "Global tier" },
      { name: "Last delivered", cell: r => r.last_delivered_at ? when(r.last_delivered_at) : "Not since the last restart" },
    ], receivers)])] : []),
  ];
}

/** @param {Answer} answer */
export function nodesPanel({ nodes }) {
  return panel("Global nodes", [table("Global nodes", [
    { name: "Name", kind: "bare", cell: n => n.name },
    { name: "Version", kind: "bare", cell: n => n.version },
    { name: "State", kind: "bare", cell: n => badgeOf(n.state) },
  ], nodes)]);
}
