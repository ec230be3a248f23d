/* Helpers for views that run a query once instead of refreshing, which are the audit log and the reports. */
import { ApiError, element } from "./page.js";
import { refreshView } from "./ui.js";

let serial = 0;

/**
 * Wraps the results of a query. A reload replaces them instead of patching them, because their listeners refer to the
 * data that they were created with.
 * @param {string} kind The element's class.
 * @param {...Node} content
 */
export function results(kind, ...content) {
  return element("div", { class: kind, "data-key": `results ${serial++}` }, ...content);
}

/**
 * Returns the node's error, so that the view can show it below its form. Login problems and outages are thrown again.
 * @param {unknown} e
 * @returns {ApiError}
 */
export function queryError(e) {
  if (e instanceof ApiError && e.status !== 0 && e.status !== 401) return e;
  throw e;
}

/**
 * Returns the URL fragment of a view. Empty parameters are omitted.
 * @param {string} view
 * @param {Record<string, string>} parameters
 */
export function addressOf(view, parameters) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value)).toString();
  return `#/${view}${query && "?"}${query}`;
}

/**
 * Opens a URL fragment, or runs the query again if the fragment is already open.
 * @param {string} address
 */
export function runQuery(address) {
  if (location.hash === address) refreshView();
  else location.hash = address;
}
