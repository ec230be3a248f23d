/* A panel with the most important open incidents, for the home and team views. */
import { incidentTable, loadIncidents } from "./incident_table.js";
import { element } from "../lib/page.js";
import { emptyState, panel } from "../lib/ui.js";

const MAX_INCIDENTS = 8;

/** @param {Record<string, string>} filters */
export function loadPanelIncidents(filters) {
  return loadIncidents({ ...filters, limit: String(MAX_INCIDENTS) });
}

/**
 * @param {string} title
 * @param {Record<string, string>} filters
 * @param {import("./incident_table.js").Listing} listing
 * @param {import("./incident_table.js").Run} run
 */
export function panelOfIncidents(title, filters, { incidents, matching }, run) {
  const href = `#/incidents?${new URLSearchParams({ state: "open", ...filters })}`;
  return panel(title, [incidentTable(incidents, run, { label: title })],
    element("a", { href }, matching > incidents.length ? `View all ${matching.toLocaleString("en-US")}` : "View in list"));
}

/**
 * @param {string} title
 * @param {Record<string, string>} filters Parameters that both the API and the incident list accept.
 * @param {string} hint Shown if there are no incidents.
 * @param {import("./incident_table.js").Run} run
 * @returns {Promise<HTMLElement>}
 */
export async function incidentPanel(title, filters, hint, run) {
  const listing = await loadPanelIncidents(filters);
  return listing.incidents.length ? panelOfIncidents(title, filters, listing, run) : panel(title, [emptyState("done", "No open incidents", hint)]);
}
