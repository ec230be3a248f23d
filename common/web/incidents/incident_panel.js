/* A panel with the most important open incidents, for the home and team views. */
import { foldedText, incidentTable, loadIncidents } from "./incident_table.js";
import { element } from "../lib/page.js";
import { emptyState, panel } from "../lib/ui.js";

const MAX_INCIDENTS = 8;

/**
 * A cause often belongs to another team, so it is loaded even if it does not match the filters.
 * @param {Record<string, string>} filters
 */
export function loadPanelIncidents(filters) {
  return loadIncidents({ ...filters, fold: "true", with_causes: "true", limit: String(MAX_INCIDENTS) });
}

/**
 * @param {string} title
 * @param {Record<string, string>} filters
 * @param {import("./incident_table.js").Listing} listing
 * @param {import("./incident_table.js").Run} run
 */
export function panelOfIncidents(title, filters, { incidents, counts }, run) {
  const href = `#/incidents?${new URLSearchParams({ state: "open", ...filters })}`;
  /** @type {(i: import("./incident_table.js").Row) => HTMLElement[]} */
  const below = i => i.folded ? [element("small", {}, element("a", { href }, `${foldedText(i)} ${i.folded === 1 ? "incident" : "incidents"}`))] : [];
  return panel(title, [incidentTable(incidents, run, { label: title, below })],
    element("a", { href }, counts.open > incidents.length ? `View all ${counts.open.toLocaleString("en-US")}` : "View in list"));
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
