/* Polls the API with ETags. If nothing has changed, the node responds with 304 and the caller gets the same object
 * as before. */
import { ApiError, send } from "./page.js";

/** @type {{path: string, tag: string, body?: any}} */
let last = { path: "", tag: "" };
/** @type {{path: string, answer: Promise<Response>} | undefined} */
let prefetched;

/**
 * Starts the request for the next view early, so that the node can work while the browser navigates.
 * @param {string} path
 */
export function prefetch(path) {
  prefetched = { path, answer: send(path, {}) };
  prefetched.answer.catch(() => {}); // The error is reported later, to the caller of poll().
}

/**
 * @param {string} path Relative to the interface's base URL.
 * @param {boolean} isRefresh True for a refresh. If false, the ETag is not sent, because the user may have changed data
 *   in another view.
 * @returns {Promise<any>}
 */
export async function poll(path, isRefresh) {
  const early = prefetched?.path === path ? prefetched.answer : undefined, old = !early && isRefresh && last.path === path ? last : undefined;
  prefetched = undefined;
  const answer = await (early || send(path, { headers: old ? { "If-None-Match": old.tag } : {} }));
  if (old && answer.status === 304) return old.body;
  const body = await answer.json().catch(() => ({}));
  if (!answer.ok) throw new ApiError(answer.status, body.error || `HTTP ${answer.status}`);
  last = { path, tag: answer.headers.get("ETag") || "", body };
  return body;
}
