/* Prefills the silence form for an incident. */
import * as matchers from "../lib/matchers.js";
import { fullTitle } from "../incidents/incident.js";
import { sharedLabels } from "../incidents/members.js";
import { callApi, element } from "../lib/page.js";
import { addressOf } from "../lib/snapshot.js";
import { tabs } from "../lib/ui.js";

/** @typedef {{lines: string[], comment: string, duration: string, annotations?: Record<string, string>, intro: HTMLElement[]}} Draft */

/**
 * @param {string} id
 * @param {boolean} onlyCurrent True to match the labels that the current alerts share, instead of the labels that define the incident.
 * @returns {Promise<Draft>}
 */
export async function incidentDraft(id, onlyCurrent) {
  /** @type {import("../incidents/incident.js").Incident & {silence_site?: string}} */
  const i = await callApi(`api/v1/incidents/${encodeURIComponent(id)}`);
  const site = i.silence_site, members = i.members.filter(m => m.site === site && m.state !== "resolved");
  /** @type {(lines: string[]) => string[]} */
  const atSite = lines => site ? [...lines.filter(one => matchers.parse(one).name !== "site"), ...matchers.of({ site })] : lines;
  const limit = site ? [element("p", {}, `You can silence this team's alerts at ${site}. Its alerts at other sites still page.`)] : [];
  const current = { lines: atSite(matchers.of(i.alarm_labels || sharedLabels(members.length ? members : i.members))),
    comment: `Incident ${i.id.slice(0, 8)}: ${fullTitle(i)}`, duration: "1h" };
  if (!i.silence_matchers) return { ...current, intro: limit };
  const intro = [
    tabs([{ text: "Whole incident", href: addressOf("silences/new", { incident: id }), current: !onlyCurrent },
      { text: "Current alerts", href: addressOf("silences/new", { incident: id, scope: "current" }), current: onlyCurrent }]),
    element("p", { class: "soft" }, onlyCurrent ? "New alerts still page if their labels differ from these."
      : "Also silences alerts that join the incident later."),
    ...limit,
  ];
  return onlyCurrent ? { ...current, intro } : { ...current, intro, lines: atSite(i.silence_matchers.map(matchers.write)), annotations: { covered_teams: i.team } };
}
