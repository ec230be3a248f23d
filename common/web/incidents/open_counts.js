/* The numbers of open incidents of each team and site, as the node counts them. */
import { callApi, element } from "../lib/page.js";
import { badge } from "../lib/ui.js";

/** @typedef {{triggered: number, acknowledged: number}} Count */
/** @typedef {Count & {triggered_suppressed: number}} ApiCount */
/** @typedef {Count & {of: (kind: "team" | "site", name: string) => Count}} OpenCounts */

/**
 * A suppressed incident needs no response, so it does not count as triggered.
 * @param {ApiCount} c
 * @returns {Count}
 */
function shown(c) {
  return { triggered: c.triggered - c.triggered_suppressed, acknowledged: c.acknowledged };
}

/** @returns {Promise<OpenCounts>} */
export async function loadOpenCounts() {
  /** @type {ApiCount & Record<"teams" | "sites", (ApiCount & {name: string})[]>} */
  const { teams, sites, ...all } = await callApi("api/v1/incident-counts");
  const byName = { team: new Map(teams.map(c => [c.name, shown(c)])), site: new Map(sites.map(c => [c.name, shown(c)])) };
  return { ...shown(all), of: (kind, name) => byName[kind].get(name) || { triggered: 0, acknowledged: 0 } };
}

/**
 * Returns a link to the triggered incidents and one to the acknowledged incidents, for the states that have any.
 * @param {OpenCounts} counts
 * @param {"team" | "site"} kind
 * @param {string} name
 * @returns {HTMLElement | ""}
 */
export function openCountLinks(counts, kind, name) {
  const own = counts.of(kind, name);
  /** @type {(state: keyof Count, tone: import("../lib/ui.js").Tone, shape: import("../lib/icons.js").IconName) => HTMLElement[]} */
  const link = (state, tone, shape) => own[state] ? [element("a", { href: `#/incidents?${new URLSearchParams({ state, [kind]: name })}` },
    badge(`${own[state].toLocaleString("en-US")} ${state}`, tone, shape))] : [];
  const links = [...link("triggered", "critical", "warning"), ...link("acknowledged", "warning", "eye")];
  return links.length ? element("span", { class: "open-counts" }, ...links) : "";
}
