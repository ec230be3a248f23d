/* Polls the API with ETags. If nothing has changed, the node responds with 304 and the caller gets the same object
 * as before. */
import { Refused, send } from "./page.js";

/** @type {{path: string, tag: string, said?: any}} */
let last = { path: "", tag: "" };
/** @type {{path: string, answer: Promise<Response>} | undefined} */
let begun;

/**
 * Starts the request for the next view early, so that the node can work while the browser navigates.
 * @param {string} path
 */
export function ahead(path) {
  begun = { path, answer: send(path, {}) };
  begun.answer.catch(() => {}); // The error is reported later, to the caller of poll().
}

/**
 * @param {string} path Relative to the interface's base URL.
 * @param {boolean} again True for a refresh. If false, the ETag is not sent, because the user may have changed data
 *   in another view.
 * @returns {Promise<any>}
 */
export async function poll(path, again) {
  const early = begun?.path === path ? begun.answer : undefined, old = !early && again && last.path === path ? last : undefined;
  begun = undefined;
  const answer = await (early || send(path, { headers: old ? { "If-None-Match": old.tag } : {} }));
  if (old && answer.status === 304) return old.said;
  const said = await answer.json().catch(() => ({}));
  if (!answer.ok) throw new Refused(answer.status, said.error || `HTTP ${answer.status}`);
  last = { path, tag: answer.headers.get("ETag") || "", said };
  return said;
}
