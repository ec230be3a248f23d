/* The dialog that the rotation editor and the policy editor share. An editor changes single keys of the value that it has
 * loaded, so settings without a field stay as they are. The dialog previews each change, and saves only a previewed value. */
import { editedNote, resetSetting, saveSetting } from "./edited.js";
import { effectOf } from "./editor_effect.js";
import { callApi, element } from "../lib/page.js";
import { KEEP_OPEN, banner, button, dialog, sentence } from "../lib/ui.js";

/**
 * @typedef {import("./editor_effect.js").Preview} Preview
 * @typedef {import("./edited.js").Setting & {key: string, inherited_from?: string, denied: {save?: string, reset?: string}}} Editing
 * @typedef {{users: string[], schedules: string[], receivers: string[], roles: string[], current_entries: number[],
 *   editable_layers: number[]}} Choices
 * @typedef {import("./edited.js").Setting & {value: any, choices: Choices}} Setting
 * @typedef {{changed: () => void, redraw: (focus: string) => void}} Events
 *     A field calls `changed`. A button that adds, moves or removes fields calls `redraw` with the ID to focus.
 * @typedef {{fields: () => (Node | string)[], request: () => object, missing: () => string}} Form
 *     `missing` asks for the input without which there can be no preview, or returns "".
 */

const TYPING_PAUSE_MS = 250;

/** @param {unknown} e */
function errorText(e) {
  return element("p", { class: "wrong", role: "alert" }, sentence(e instanceof Error ? e.message : String(e)));
}

/** @param {Element | null} e */
function isOnScreen(e) {
  const box = e?.getBoundingClientRect();
  return Boolean(box && e?.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2)));
}

/**
 * Asks before a scheduled change loses its date. The browser does not submit the form until the box is checked.
 * @param {string} change
 */
function replacementQuestion(change) {
  return [banner("warning", `${change} If you save, it takes effect together with your change instead.`),
    element("label", { class: "choice" }, element("input", { id: "replace-pending", type: "checkbox", required: "" }), "Start both changes together")];
}

/**
 * Loads who has edited a setting, and whether the user may change it.
 * @param {{name: string, editable?: boolean}} object
 * @param {string} kind
 * @param {string} setting
 * @returns {Promise<Editing | undefined>}
 */
export async function loadEditing({ name, editable }, kind, setting) {
  const key = `${kind}/${encodeURIComponent(name)}/${setting}`;
  return editable ? { ...await callApi(`api/v1/edits/${key}`), key } : undefined;
}

/**
 * @param {string} title
 * @param {string} key
 * @param {(setting: Setting, on: Events) => Form} createForm
 */
async function openEditor(title, key, createForm) {
  /** @type {Setting} */
  const setting = await callApi(`api/v1/editors/${key}`), { version } = setting;
  if (document.querySelector("dialog")) return;
  const fields = element("div", {}), effect = element("div", { id: "effect", "aria-live": "polite" });
  const question = element("div", {}); // It is outside the scrolling part, so it is always on screen.
  /** @type {Preview | undefined} The preview of the current input, once it is shown. */
  let shown;
  let changes = 0, timer = 0, warningsSeen = false;
  const preview = async () => {
    clearTimeout(timer);
    const own = changes;
    const result = form.missing() ? banner("info", form.missing())
      : await callApi(`api/v1/editors/${key}/preview`, { ...form.request(), version }).catch(errorText);
    if (own !== changes) return;
    shown = result instanceof Node ? undefined : result;
    effect.replaceChildren(...(shown ? effectOf(shown) : [result]));
    question.replaceChildren(...(shown?.replaces ? replacementQuestion(shown.replaces) : []));
    for (const link of effect.querySelectorAll("a")) link.target = "_blank"; // Leaving the view would discard the form.
    effect.removeAttribute("aria-busy");
  };
  const changed = () => {
    changes++;
    warningsSeen = false;
    shown = undefined;
    question.replaceChildren();
    effect.setAttribute("aria-busy", "true");
    clearTimeout(timer);
    timer = setTimeout(preview, TYPING_PAUSE_MS);
  };
  const form = createForm(setting, { changed, redraw(focus) {
    fields.replaceChildren(...form.fields());
    document.getElementById(focus)?.focus();
    changed();
  } });
  const save = async () => {
    if (!changes) return undefined;
    warningsSeen ||= isOnScreen(effect.firstElementChild); // On a phone, the preview is below the form.
    if (shown && (warningsSeen || !shown.warnings.length)) return saveSetting(setting, shown.value);
    if (!shown) await preview();
    effect.scrollIntoView({ block: "start" });
    warningsSeen = true;
    return KEEP_OPEN;
  };
  fields.append(...form.fields());
  effect.append(element("p", { class: "soft" }, "Make a change to see its effect here. Nothing applies until you save."));
  const box = dialog(title, [element("div", { class: "editor-parts" }, fields, element("section", { class: "effect" }, element("h2", {}, "Preview"), effect)),
    question], { text: "Save", run: save });
  if (setting.edit?.warning) changed(); // Saving the same value again resolves the conflict with the file.
  box.classList.add("editor");
  box.addEventListener("close", () => document.getElementById("edit")?.focus({ preventScroll: true }));
}

/**
 * Returns the button that opens an editor, or no button if editing is off.
 * @param {Editing | undefined} editing
 * @param {string} text
 * @param {string} title
 * @param {(setting: Setting, on: Events) => Form} createForm
 */
export function editButtons(editing, text, title, createForm) {
  if (!editing) return [];
  return [button(text, () => openEditor(title, editing.key, createForm).catch(e => dialog(title, [errorText(e)])),
    { denied: editing.denied.save, attributes: { id: "edit", "aria-haspopup": "dialog" } })];
}

/**
 * Shows who has edited the setting. Its Reset button previews the value in the files.
 * @param {Editing | undefined} editing
 * @param {string} what
 * @returns {HTMLElement[]}
 */
export function editNotes(editing, what) {
  if (!editing) return [];
  const explain = () => {
    const effect = element("div", { id: "effect", "aria-live": "polite" });
    callApi(`api/v1/editors/${editing.key}/preview`, { reset: true, version: editing.version })
      .then(effectOf, e => [errorText(e)]).then(parts => effect.append(...parts));
    return [element("p", {}, "The value in the configuration files will apply again."), effect];
  };
  const note = editedNote(editing.edit, { id: "reset", what, denied: editing.denied.reset, explain, reset: () => resetSetting(editing) });
  return note ? [note] : [];
}
