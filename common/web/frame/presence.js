/* Tracks whether the node is reachable. During an outage, the last response stays on screen, marked as stale, and
 * requests are retried with exponential backoff. */
import { home } from "./link_prefix.js";
import { ApiError, timeDistance, callApi, element, when } from "../lib/page.js";

/** @typedef {{name: string, url: string}} Place Another node. `url` is empty if only its name is known. */

const REFRESH_MS = 5000, MAX_BACKOFF_MS = 60000;

let lastResponseAt = 0; // Time of the node's last response.
let failures = 0; // Number of consecutive failed requests.
/** @type {Place[]} */
let others = [];

/** Records that the node responded. */
export function recordSuccess() {
  lastResponseAt = Date.now();
  failures = 0;
}

/** Records that a request to the node failed. */
export function recordFailure() {
  failures++;
}

/**
 * Returns the delay before the next refresh. Retries are jittered so that all browsers do not reconnect at the same
 * time.
 * @returns {number}
 */
export function refreshDelay() {
  return failures ? Math.min(REFRESH_MS * 2 ** failures, MAX_BACKOFF_MS) * (0.8 + 0.4 * Math.random()) : REFRESH_MS;
}

/**
 * Returns the time of the last response if the displayed data is old, for example because the tab was hidden or the
 * computer was asleep. Otherwise returns "".
 * @returns {string}
 */
export function staleSince() {
  return lastResponseAt > 0 && Date.now() - lastResponseAt > 4 * REFRESH_MS ? new Date(lastResponseAt).toISOString() : "";
}

/**
 * Throws if the node does not respond. The path requires no password, so a pending login prompt is not mistaken for an
 * outage.
 */
export async function check() {
  try {
    await callApi(`${home}api/tocsin/v1/logout?check`, {});
  } catch (e) {
    if (e instanceof ApiError && e.status === 0) throw e;
  }
}

/**
 * Fetches the list of other nodes in advance, so that it can be shown if this node goes down.
 * @param {boolean} edge
 */
export async function loadOtherNodes(edge) {
  if (edge) {
    /** @type {{cluster?: {name?: string, peers?: {name: string}[]}}} */
    const { cluster = {} } = await callApi("api/v2/status");
    others = (cluster.peers || []).filter(p => p.name !== cluster.name).map(({ name }) => ({ name, url: "" }));
  } else {
    /** @type {{node: string, globals: Place[]}} */
    const { node, globals } = await callApi("api/v1/incidents?state=resolved&limit=1");
    others = globals.filter(g => g.name !== node);
  }
}

/**
 * Renders the outage notice, with the time of the last response, links to other nodes and a retry button.
 * @param {() => void} retry
 * @returns {Node[]}
 */
export function outageNotice(retry) {
  const button = element("button", { type: "button", id: "again" }, "Retry");
  button.addEventListener("click", retry);
  const at = new Date(lastResponseAt).toISOString();
  const links = others.flatMap(({ name, url }) => [" ", url ? element("a", { href: `${url.replace(/\/$/, "")}/${location.hash}` }, name) : name]);
  return [
    ...(lastResponseAt ? [element("p", {}, "Last updated ", when(at), ` (${timeDistance(at)} ago). This view will refresh when the node responds again.`)] : []),
    ...(links.length ? [element("p", {}, "Other nodes:", ...links)] : []),
    element("div", { class: "acts" }, button),
  ];
}
