/* Loads the name and state of the node, and the actions that the user's role does not allow. */
import { callApi } from "./page.js";

/**
 * @typedef {{node: string, site?: string, standby?: boolean, unreachable?: number, unreachable_sites?: string[],
 *   login_is_creator?: boolean, denied: Record<string, string>}} NodeInfo
 */

const MAX_AGE_MS = 3000; // The frame and the view share one request for each refresh.

/** @type {{at: number, response: Promise<NodeInfo>} | undefined} */
let cached;

/** Discards the cached response, for example because it was for another user. */
export function forgetNodeInfo() {
  cached = undefined;
}

/** @returns {Promise<NodeInfo>} */
export function nodeInfo() {
  if (!cached || performance.now() - cached.at > MAX_AGE_MS) {
    cached = { at: performance.now(), response: callApi("api/tocsin/v1/node") };
    cached.response.catch(forgetNodeInfo);
  }
  return cached.response;
}
