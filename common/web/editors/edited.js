/* Saves and resets an editable setting, and shows who has changed it and when. */
import { displayName } from "../lib/names.js";
import { callApi, element } from "../lib/page.js";
import { when } from "../lib/times.js";
import { banner, button, dialog, sentence } from "../lib/ui.js";

/** @typedef {{author: string, edited_at: string, state: string, file_changed: boolean, warning?: string}} Edit */
/** @typedef {{kind: string, name: string, setting: string, version: string, file?: string, edit?: Edit}} Setting */

/**
 * Returns "" if the setting has no edit.
 * @param {Edit | undefined} edit
 * @param {{id: string, what: string, denied?: string | undefined, explain: () => import("../lib/ui.js").Child[], reset: () => Promise<unknown>}} options
 *     `what` names the setting, and `explain` says what a reset changes.
 * @returns {HTMLElement | ""}
 */
export function editedNote(edit, { id, what, denied, explain, reset }) {
  if (!edit) return "";
  const warning = edit.warning || (edit.file_changed ? "the value in the file has changed since this edit" : "");
  const confirm = () => dialog(`Reset ${what}`, explain(), { text: "Reset", run: reset });
  return element("div", { class: "edited" },
    element("small", {}, "Changed by ", element("bdi", { title: edit.author }, displayName(edit.author)), ", ", when(edit.edited_at)),
    button("Reset", confirm, { denied, attributes: { id, "aria-label": `Reset ${what}`, "aria-haspopup": "dialog" } }),
    warning && banner("warning", sentence(warning)));
}

/** @param {Setting} s */
function settingPath(s) {
  return `api/v1/edits/${[s.kind, s.name, s.setting].map(encodeURIComponent).join("/")}`;
}

/** @param {{missing_nodes?: string[]}} response */
function warnOfMissingNodes({ missing_nodes: nodes = [] }) {
  if (!nodes.length) return;
  const text = `These global nodes have not stored the change yet: ${nodes.join(", ")}. They use the previous value until they reconnect.`;
  setTimeout(() => dialog("Saved with a warning", [banner("warning", text)])); // The form's own dialog closes first.
}

/**
 * Saves a value, and fails if someone has changed the setting since it was loaded.
 * @param {Setting} setting
 * @param {unknown} value
 * @param {object} [more] Further members of the request.
 */
export async function saveSetting(setting, value, more = {}) {
  warnOfMissingNodes(await callApi(settingPath(setting), { value, version: setting.version, ...more }, "PUT"));
}

/** @param {Setting} setting */
export async function resetSetting(setting) {
  warnOfMissingNodes(await callApi(`${settingPath(setting)}?${new URLSearchParams({ version: setting.version })}`, undefined, "DELETE"));
}
