/* Shows the effect that a change of a rotation or an escalation policy would have. */
import { calendar } from "./editor_calendar.js";
import { count, element } from "../lib/page.js";
import { policySteps } from "../teams/policy_steps.js";
import { knownZone, spanText, timeText } from "../schedules/schedule_period.js";
import { badge, banner, person, withDistinctHues } from "../lib/ui.js";

/**
 * @typedef {{old: string[], new: string[]}} Change
 * @typedef {Change & {from: string, until: string}} MovedShift
 * @typedef {{value: unknown, version: string, name: string, time_zone: string, until: string, teams: string[], teams_total: number,
 *   on_call?: Change, policy?: import("../teams/policy_steps.js").Policy, shifts: MovedShift[] | null, warnings: string[], kept: string[],
 *   replaces?: string, calendar?: import("./editor_calendar.js").Calendar}} Preview
 */

const SHIFTS_SHOWN = 3, SHIFTS_MAX = 100;

/** @param {string[]} names */
function people(names) {
  return names.length ? names.map(name => person(name)) : [badge("No one", "critical", "warning")];
}

/** @param {Change} change */
function changeLine(change) {
  const same = change.old.length === change.new.length && change.old.every(name => change.new.includes(name));
  return element("div", { class: "recipients" }, ...people(change.new),
    element("small", {}, same ? "(no change)" : change.old.length ? "instead of" : "instead of no one"), ...(same ? [] : change.old.map(name => person(name))));
}

/**
 * @param {MovedShift[]} shifts
 * @param {string} zone
 */
function shiftList(shifts, zone) {
  if (!shifts.length) return [element("p", {}, "No shift changes.")];
  /** @param {MovedShift[]} part */
  const list = part => element("ul", { class: "plain moved" }, ...part.map(shift => element("li", {},
    element("small", {}, spanText({ from: Date.parse(shift.from), until: Date.parse(shift.until) }, zone)), changeLine(shift))));
  const later = shifts.slice(SHIFTS_SHOWN, SHIFTS_MAX);
  return [element("h3", {}, `Shifts that change (${shifts.length})`), list(shifts.slice(0, SHIFTS_SHOWN)),
    ...(later.length ? [element("details", {}, element("summary", {}, `Show ${later.length} more`), list(later))] : [])];
}

/**
 * @param {Preview} p
 * @returns {Node[]}
 */
export function effectOf(p) {
  const zone = knownZone(p.time_zone), unlisted = p.teams_total - p.teams.length;
  const names = Object.values(p.calendar ?? {}).flat().flatMap(shift => shift.users);
  return withDistinctHues(names, () => [
    ...p.warnings.map(text => banner("warning", text)),
    ...p.kept.map(text => element("p", {}, text)),
    ...(p.on_call ? [element("h3", {}, "On call now"), changeLine(p.on_call)] : []),
    ...(p.calendar ? [element("h3", {}, "Before and after"), calendar(p.calendar, zone)] : []),
    ...(p.policy ? [element("h3", {}, "Who would be paged now"), policySteps(p.policy, p.name)] : []),
    ...(p.shifts ? shiftList(p.shifts, zone) : []),
    element("h3", {}, "Affected teams"),
    element("p", {}, p.teams.join(", ") || "None", unlisted ? `, and ${count(unlisted, "other team")}` : ""),
    element("small", {}, `Checked for new gaps and absent people until ${timeText(Date.parse(p.until), zone)}. Times are in ${zone}.`),
  ]);
}
