/* The causes that have attached incidents, as Home and the site views list them. */
import { displayName } from "../lib/names.js";
import { count, element } from "../lib/page.js";
import { timeDistance } from "../lib/times.js";
import { badge } from "../lib/ui.js";

/**
 * @typedef {{text: string, by: string, at: string}} Update
 * @typedef {{id: string, title: string, team: string, acked_by?: string, attached_incidents: number, sites: string[], update?: Update}} Outage
 */

const SITES_NAMED = 5;

/** @param {Update} update */
export function latestUpdate({ text, by, at }) {
  return element("div", { class: "latest-update" }, element("div", { class: "text" }, text),
    element("small", {}, "Update from ", element("bdi", {}, displayName(by)), `, ${timeDistance(at)} ago`));
}

/** @param {Outage} o */
function outageItem(o) {
  const sites = o.sites.slice(0, SITES_NAMED).join(", ") + (o.sites.length > SITES_NAMED ? ` and ${o.sites.length - SITES_NAMED} more` : "");
  return element("li", { class: "item", "data-key": o.id },
    element("a", { class: "name", href: `#/incidents/${encodeURIComponent(o.id)}` }, o.title || "(no title)"), " ", badge("Open outage", "warning"),
    element("div", { class: "labels" }, ...(o.acked_by ? [element("bdi", {}, displayName(o.acked_by)), " is handling it"] : ["Unacknowledged"]),
      ` · team ${o.team} · `, element("span", { class: "nowrap" }, count(o.attached_incidents, "attached incident")), sites && ` at ${sites}`),
    ...(o.update ? [latestUpdate(o.update)] : []));
}

/**
 * Lists the outages inside a panel, or returns nothing if there are none.
 * @param {Outage[]} outages
 */
export function outageList(outages) {
  return outages.length ? [element("ul", { class: "plain outages", "aria-label": "Outages" }, ...outages.map(outageItem))] : [];
}

/**
 * The panel has no heading, so that the user's first incident stays on the first screen of a phone.
 * @param {Outage[]} outages
 */
export function outagePanel(outages) {
  return outages.length ? [element("div", { class: "panel", id: "outages" }, ...outageList(outages))] : [];
}
