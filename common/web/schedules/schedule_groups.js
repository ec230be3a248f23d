/* Swaps and absences, which the API stores as groups of overrides, and the warnings that precede saving them. */
import { displayName } from "../lib/names.js";
import { callApi, element } from "../lib/page.js";
import { dateText, spanText, toLocal } from "./schedule_period.js";
import { withInstants } from "./schedule_shifts.js";
import { banner, dialog, facts, person, sentence } from "../lib/ui.js";

/**
 * @typedef {{schedule: string, user: string, instead_of: string, from: string, until: string, user_removed?: boolean}} Part
 * @typedef {{user: string, from: string, until: string, comment?: string}} Absence
 * @typedef {{id: string, by: string, comment: string, denied: string, absence?: Absence, overrides: Part[]}} Group
 */

/**
 * Loads the group with an ID, or by default the current user's absences.
 * @param {{group?: string}} query
 * @returns {Promise<Group[]>}
 */
export async function loadGroups(query) {
  return (await callApi(`api/v1/overrides?${new URLSearchParams(query)}`)).groups;
}

/**
 * @param {{overrides: Part[], absence?: Absence}} request
 * @returns {Promise<string[]>}
 */
export async function previewWarnings(request) {
  return (await callApi("api/v1/overrides/preview", request)).warnings;
}

/**
 * Warnings are not capitalized, because they may start with a user name.
 * @param {string[]} warnings
 */
export function warningBanners(warnings) {
  return warnings.map(text => banner("warning", `Warning: ${text}.`));
}

/** @param {Group} group */
export function removedBanners({ overrides }) {
  const removed = new Set(overrides.filter(o => o.user_removed).map(o => o.user));
  return warningBanners([...removed].map(user => `${user} was removed from the configuration, so some shifts are not covered`));
}

/** @param {string} id */
export function cancelOverride(id) {
  return callApi(`api/v1/overrides/${encodeURIComponent(id)}`, undefined, "DELETE");
}

/**
 * Formats the first and the last day of an absence.
 * @param {Group} group
 * @param {string} zone
 */
export function absenceText({ absence }, zone) {
  const days = [Date.parse(absence?.from ?? ""), Date.parse(absence?.until ?? "") - 1];
  return days.some(Number.isNaN) ? "" : days.map(instant => dateText(toLocal(instant, zone))).join(" to ");
}

/**
 * Shows the overrides of a group that have not ended, and offers to cancel all of them.
 * @param {Group} group
 * @param {string} zone
 */
export function openGroup(group, zone) {
  const { absence, overrides } = group, [first, second] = overrides;
  const isSwap = overrides.length === 2 && first?.user === second?.instead_of && first?.instead_of === second?.user;
  const kind = absence ? "absence" : isSwap ? "swap" : "overrides";
  /** @type {[string, string][]} */
  const away = absence ? [["User", displayName(absence.user)], ["Away", absenceText(group, zone)]] : [];
  const box = dialog(sentence(kind).slice(0, -1), [
    facts([...away, ["Created by", displayName(group.by)], ["Comment", group.comment || "None"]]),
    element("ul", { class: "plain" }, ...withInstants(overrides).map(o => element("li", { class: "group-part" },
      person(o.user), ` covers ${o.instead_of ? `for ${displayName(o.instead_of)}` : "all shifts"} in ${o.schedule}`,
      element("small", {}, o.from < o.until ? spanText(o, zone) : "invalid time")))),
    ...removedBanners(group),
    ...(group.denied ? [banner("info", sentence(group.denied))] : []),
  ], group.denied ? undefined : { text: `Cancel ${kind}`, run: () => cancelOverride(group.id) });
  box.querySelector("#dialog-close")?.replaceChildren("Close");
  return box;
}
