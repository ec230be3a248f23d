/* The notice in the incident and digest views while the edges and the global tier may page independently of each other. */
import { element, link } from "../lib/page.js";
import { edge } from "../tier.js";
import { banner } from "../lib/ui.js";

/** @typedef {{sites: string[], may_page: boolean, message: string, urls: string[]}} Unreachable */

const ON_STANDBY = "This site is on standby, so the global tier may still page, even after you respond here. To stop it, use the link in a page from the global tier.";

/**
 * @param {{unreachable?: Unreachable, standby?: boolean}} shown An incident or a digest. An edge shows digests only on standby.
 * @returns {HTMLElement[]}
 */
export function outageNotice({ unreachable, standby = edge }) {
  const message = standby ? ON_STANDBY : unreachable?.message;
  if (!message) return [];
  const edges = (unreachable?.urls || []).map(url => element("li", {}, link(`${url.replace(/\/$/, "")}/#/incidents`, url.replace(/^https?:\/\//i, ""))));
  const result = banner("warning", message, ...(edges.length ? [element("ul", { class: "plain", "aria-label": "Edges" }, ...edges)] : []));
  result.id = "outage";
  return [result];
}
