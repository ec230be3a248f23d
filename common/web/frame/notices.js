/* Shows which node serves the interface, and the banners that appear above every view. */
import { skew } from "../lib/clock.js";
import { forgetNodeInfo, nodeInfo } from "../lib/node_info.js";
import { element, timeDistance, when } from "../lib/page.js";
import { edge } from "../tier.js";
import { banner } from "../lib/ui.js";

/** @typedef {import("../lib/node_info.js").NodeInfo} NodeInfo */

let resets = 0; // Counts resets, so that a response from before a logout is not displayed after it.

/**
 * Adds, replaces or removes a notice. An unchanged notice is left alone, so that screen readers announce it only once.
 * @param {"node-state" | "stale" | "clock"} id
 * @param {HTMLElement} [next]
 */
function setNotice(id, next) {
  const old = document.getElementById(id);
  if (next) next.id = id;
  if (!next) old?.remove();
  else if (!old) document.getElementById("main")?.before(next);
  else if (!old.isEqualNode(next)) old.replaceWith(next);
}

/** @param {NodeInfo} [info] */
function showPlace(info) {
  const place = document.getElementById("place"), names = [info?.site, info?.node].flatMap(name => name ? [" · ", element("bdi", {}, name)] : []);
  const next = element("span", { id: "place" }, element("strong", {}, edge ? "Edge" : "Global"), ...names);
  if (!place?.isEqualNode(next)) place?.replaceWith(next);
}

/**
 * @param {NodeInfo} info
 * @returns {HTMLElement | undefined}
 */
function stateBanner({ standby, unreachable = 0, unreachable_sites: names = [] }) {
  if (standby) {
    return banner("warning", element("strong", {}, "This site is on standby."), " Its edges send the pages because no global node has paging duty. ",
      element("a", { href: "#/incidents" }, "View incidents"));
  }
  if (!unreachable) return undefined;
  const list = names.join(", ") + (unreachable > names.length ? ` and ${unreachable - names.length} more` : "");
  return banner("warning", element("strong", {}, unreachable === 1 ? `Site ${list} is unreachable.` : `Sites ${list} are unreachable.`),
    ` ${unreachable === 1 ? "Its" : "Their"} alerts may be out of date, and ${unreachable === 1 ? "its" : "their"} edges may page on standby. `, element("a", { href: "#/sites" }, "View sites"));
}

/** Updates the header and the banner about the node. After an error they stay unchanged, because the view reports it. */
export async function showNode() {
  const before = resets, info = await nodeInfo().catch(() => undefined);
  if (!info || resets !== before) return;
  showPlace(info);
  setNotice("node-state", stateBanner(info));
}

/** Shows only the tier. The other details require a login, which a page link does not have. */
export function resetNode() {
  resets++;
  forgetNodeInfo();
  showPlace();
  setNotice("node-state");
}

/**
 * Warns that the view is out of date, or removes the warning.
 * @param {string} [since] Time of the node's last response.
 */
export function showStale(since) {
  setNotice("stale", since ? banner("warning", element("strong", {}, "This data is out of date."), " It was last updated ", when(since),
    ` (${timeDistance(since)} ago). Waiting for the node to respond.`) : undefined);
}

/** Reports a difference between the clocks of the device and the node. */
export function showClockSkew() {
  const minutes = Math.round(Math.abs(skew()) / 60e3);
  setNotice("clock", minutes ? banner("neutral", `This device's clock differs from the node's by ${minutes} min. Relative times use the node's clock.`) : undefined);
}
