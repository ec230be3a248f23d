/* Shows who has changed a setting and when, with a button that resets it to the value in the files. */
import { displayName } from "./names.js";
import { element } from "./page.js";
import { when } from "./times.js";
import { banner, button, dialog, sentence } from "./ui.js";

/** @typedef {{author: string, edited_at: string, state: string, file_changed: boolean, warning?: string}} Edit */

/**
 * Returns "" if the setting has no edit.
 * @param {Edit | undefined} edit
 * @param {{id: string, what: string, denied?: string | undefined, explain?: import("./ui.js").Child[], reset: () => Promise<unknown>}} options
 *     `what` names the setting, and `explain` says what a reset changes.
 * @returns {HTMLElement | ""}
 */
export function editedNote(edit, { id, what, denied, explain, reset }) {
  if (!edit) return "";
  const warning = edit.warning || (edit.file_changed ? "the value in the file has changed since this edit" : "");
  const confirm = () => dialog(`Reset ${what}`, explain || [element("p", {}, "The value in the configuration files will apply again.")], { text: "Reset", run: reset });
  return element("div", { class: "edited" },
    element("small", {}, "Changed by ", element("bdi", { title: edit.author }, displayName(edit.author)), ", ", when(edit.edited_at)),
    button("Reset", confirm, { denied, attributes: { id, "aria-label": `Reset ${what}`, "aria-haspopup": "dialog" } }),
    warning && banner("warning", sentence(warning)));
}
