/* The state that replaces a view that could not be loaded. */
import { ApiError, element } from "../lib/page.js";
import { button, emptyState, heading, refreshView, sentence } from "../lib/ui.js";

/** @type {Map<number, [string, import("../lib/icons.js").IconName]>} */
const BY_STATUS = new Map([[403, ["Permission denied", "lock"]], [404, ["Not found", "search"]]]);

/**
 * @param {unknown} e
 * @param {string} [start] Address of the default view. Omit it if the user cannot open other views.
 * @returns {HTMLElement[]}
 */
export function errorView(e, start) {
  const [title, shape] = BY_STATUS.get(e instanceof ApiError ? e.status : 0) || ["Cannot load this view", "warning"];
  const state = emptyState(shape, sentence(e instanceof Error ? e.message : String(e)),
    element("div", { class: "acts" }, button("Retry", refreshView, { attributes: { id: "again" } }),
      ...(start ? [element("a", { class: "button", href: start }, "Start over")] : [])));
  document.title = title;
  return [heading(title), element("div", { id: "unseen", role: "alert" }, state)];
}
