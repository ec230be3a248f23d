/* The panel of an edge's status view that shows whom standby would page now, and the age of the roster. */
import { callApi, element } from "../lib/page.js";
import { timeDistance, when } from "../lib/times.js";
import { badge, banner, facts, padded, panel, person, table } from "../lib/ui.js";

/**
 * @typedef {{receiver: string, fixed: boolean, schedule?: string, user?: string, skipped?: string}} Recipient
 * @typedef {{state: string, updated_at?: string, expires_at?: string}} Roster
 * @typedef {{active: boolean, roster: Roster, steps: {step: number, recipients: Recipient[]}[]}} Standby
 */

/** @type {Record<string, string>} */
const PROBLEMS = {
  missing: "This edge has no roster, so standby pages only the fixed recipients.",
  outdated: "The roster is outdated, so standby may page the wrong people.",
  expired: "The roster has expired, so standby pages the last shift of each schedule.",
};

/** @param {Standby} standby */
function summary({ active, roster }) {
  /** @type {[string, ...(Node | string)[]][]} */
  const rows = [["State", active ? badge("On standby", "warning", "warning") : "Not on standby"]];
  if (roster.updated_at) rows.push(["Roster age", timeDistance(roster.updated_at)]);
  if (roster.expires_at) rows.push(["Shifts until", when(roster.expires_at)]);
  const problem = PROBLEMS[roster.state];
  return padded(problem ? banner("warning", problem) : "", facts(rows));
}

/** @param {Recipient} r */
function recipient(r) {
  const source = r.schedule ? `Schedule ${r.schedule}` : r.fixed ? "Fixed recipient" : "From the roster";
  return element("div", {}, r.user ? person(r.user) : "", element("div", { class: "text soft" }, source),
    r.skipped ? element("div", {}, badge("Skipped", "warning"), ` because ${r.skipped}`) : "");
}

/** @returns {Promise<Node>} */
export async function standbyPanel() {
  /** @type {Standby} */
  const standby = await callApi("api/v1/standby");
  const rows = standby.steps.flatMap(({ step, recipients }) => recipients.map(to => ({ step, to })));
  if (!rows.length) {
    return panel("Standby", [element("p", { class: "empty" }, "No standby steps are configured, so this edge pages no one while it is disconnected.")]);
  }
  return panel("Standby", [summary(standby), table("Standby steps", [
    { name: "Step", cell: row => String(row.step) },
    { name: "Current recipient", kind: "bare", cell: row => recipient(row.to) },
    { name: "Receiver", cell: row => row.to.receiver },
  ], rows)]);
}
