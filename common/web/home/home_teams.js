/* The parts of the home view about the user's teams: who is on call for them, and their open incidents. */
import { loadPanelIncidents, panelOfIncidents } from "../incidents/incident_panel.js";
import { callApi } from "../lib/page.js";
import { recipients, teamLink } from "../lib/paging_text.js";
import { emptyState, panel } from "../lib/ui.js";

/** @typedef {import("../teams/teams.js").TreeEntry} Team */

const MAX_TEAMS = 5; // Each team costs two requests for every refresh.

/**
 * @param {string[]} names May contain duplicates.
 * @returns {Promise<Team[]>}
 */
export async function loadTeams(names) {
  const found = await Promise.all([...new Set(names)].slice(0, MAX_TEAMS).map(async name => {
    /** @type {import("../teams/teams.js").Tree} */
    const { teams } = await callApi(`api/v1/team-tree?${new URLSearchParams({ search: name })}`);
    return teams.filter(team => team.name === name);
  }));
  return found.flat();
}

/**
 * @param {Team} team
 * @param {string} user
 */
export function isPagedFirst(team, user) {
  return team.on_call.some(target => target.users?.includes(user));
}

/** @param {Team} team */
export function onCallLine(team) {
  return ["On call for ", teamLink(team.name), ":", ...(team.on_call.length ? team.on_call.flatMap(target => [" ", recipients(target)]) : [" no one"])];
}

/**
 * Returns a panel with the user's own incidents, and one for each team that has other incidents.
 * @param {Team[]} teams
 * @param {import("../incidents/incident_table.js").Run} run
 * @returns {Promise<HTMLElement[]>}
 */
export async function incidentPanels(teams, run) {
  /** @type {{title: string, filters: Record<string, string>}[]} */
  const sources = [{ title: "My open incidents", filters: { mine: "true" } },
    ...teams.map(({ name }) => ({ title: `Open in team ${name}`, filters: { team: name, subteams: "true" } }))];
  const loaded = await Promise.all(sources.map(async source => ({ ...source, listing: await loadPanelIncidents(source.filters) })));
  const listed = new Set(), panels = [];
  for (const { title, filters, listing } of loaded) {
    const incidents = listing.incidents.filter(i => !listed.has(i.id));
    for (const { id } of incidents) listed.add(id);
    if (incidents.length) panels.push(panelOfIncidents(title, filters, { ...listing, incidents }, run));
  }
  if (panels.length) return panels;
  return [panel("My open incidents", [emptyState("done", "No open incidents", `Nothing is open for ${["you", ...teams.map(team => `team ${team.name}`)].join(" or ")}.`)])];
}
