/* The shifts and overrides that the schedules API returns, and how all schedule views describe them. */
import { displayName } from "../lib/names.js";
import { element } from "../lib/page.js";
import { spanText, timeText } from "./schedule_period.js";
import { badge, person, withDistinctHues } from "../lib/ui.js";

/**
 * @typedef {{users: string[], replaced?: string[], intended_gap?: boolean}} OnCall
 * @typedef {OnCall & {from: string, until: string, open_start?: boolean, open_end?: boolean}} ApiShift
 * @typedef {Omit<ApiShift, "from" | "until"> & import("./schedule_period.js").Span} Shift
 * @typedef {{shifts: ApiShift[], truncated: boolean, replaced_by_next?: boolean}} Row
 * @typedef {{id: string, user: string, instead_of?: string, swap?: boolean, from: string, until: string, by: string, comment: string,
 *   cancelled: boolean, group?: string, away?: boolean, removed_users?: string[]}} ApiOverride
 * @typedef {Omit<ApiOverride, "from" | "until"> & import("./schedule_period.js").Span} Override
 * @typedef {OnCall & Row & {name: string, time_zone: string, until?: string, next?: OnCall & {from: string}, teams: string[],
 *   teams_total: number, members: string[]}} Overview
 * @typedef {{id: string, user: string, from: string, until: string, on_call: {from: string, until: string}[]}} ApiAbsence
 * @typedef {Overview & {layers: Row[], overrides: ApiOverride[], absences: ApiAbsence[], absences_truncated?: boolean,
 *   editable?: boolean, pending_changes?: string[], denied: {override?: string}}} Schedule
 */

/** @param {string} name */
export function schedulePath(name) {
  return `api/v1/schedules/${encodeURIComponent(name)}`;
}

/**
 * Calls `render` while the people in the schedule have distinct colors. Members come first, so that they keep their
 * colors in every period.
 * @template T
 * @param {Overview} s
 * @param {() => T} render
 */
export function inColorsOf(s, render) {
  return withDistinctHues([...s.members, ...s.shifts.flatMap(shift => shift.users), ...s.users, ...s.next?.users ?? []], render);
}

/**
 * Converts the times of shifts or overrides to instants.
 * @template {{from: string, until: string}} T
 * @param {T[]} all
 */
export function withInstants(all) {
  return all.map(({ from, until, ...rest }) => ({ ...rest, from: Date.parse(from), until: Date.parse(until) }));
}

/** @type {(a: import("./schedule_period.js").Span, b: import("./schedule_period.js").Span) => boolean} */
export const overlaps = (a, b) => a.from < b.until && b.from < a.until;

/** @param {OnCall} s */
export function namesText(s) {
  return s.users.map(displayName).join(", ") || (s.intended_gap ? "Intended gap" : "No one on call");
}

/**
 * @param {Shift} s
 * @param {string} zone
 */
export function shiftTimes(s, zone) {
  if (s.open_start) return s.open_end ? "throughout this period" : `until ${timeText(s.until, zone)}`;
  return s.open_end ? `from ${timeText(s.from, zone)}` : spanText(s, zone);
}

/** @param {OnCall} s */
export function replacedText(s) {
  return s.replaced ? `instead of ${s.replaced.map(displayName).join(", ")}` : "";
}

/** @param {Override} o */
export function coverageText(o) {
  return o.instead_of ? `${o.swap ? "swaps with" : "covers for"} ${displayName(o.instead_of)}${o.away ? ", who is away" : ""}` : "covers all shifts";
}

/**
 * Shows the people on call, or a badge for a gap.
 * @param {OnCall} s
 */
export function people(s) {
  if (!s.users.length) return s.intended_gap ? badge(namesText(s), "neutral", "clock") : badge(namesText(s), "critical", "warning");
  return element("span", { class: "crew" }, ...s.users.map(person));
}

/**
 * @param {Overview} s
 * @param {string} zone
 */
export function onCallNow(s, zone) {
  return [people(s), element("small", {}, s.until ? `until ${timeText(Date.parse(s.until), zone)}` : "")];
}

/**
 * @param {Overview} s
 * @param {string} zone
 */
export function onCallNext({ next, until, users }, zone) {
  if (!next) return [element("small", {}, "No upcoming handoff")];
  const afterGap = users.length > 0 && next.from !== until;
  return [people(next), element("small", {}, `from ${timeText(Date.parse(next.from), zone)}${afterGap ? ", after a gap" : ""}`)];
}

/**
 * @param {Overview} s
 * @returns {(Node | string)[]}
 */
export function teamLinks({ teams, teams_total: total }) {
  if (!total) return ["Not used by any team"];
  return [total > 1 ? "Teams: " : "Team: ", ...teams.flatMap((name, n) => [n ? ", " : "", element("a", { href: `#/teams/${encodeURIComponent(name)}` }, name)]),
    total > teams.length ? ` and ${total - teams.length} more` : ""];
}
