/* Dialogs that ask for the details of an action on one or more incidents. The caller sends the request. If that throws,
 * the dialog shows the error and stays open. */
import * as clocks from "../lib/clock.js";
import { callApi, element } from "../lib/page.js";
import { dialog, field, select } from "../lib/ui.js";

/**
 * @typedef {{duration: string} | {until: string}} SnoozeEnd
 * @typedef {"user" | "schedule" | "team"} TargetKind
 * @typedef {{user?: string, schedule?: string, team?: string, comment: string, urgency?: string}} TargetRequest
 */

/** @type {[string, string][]} */
const SNOOZE_PRESETS = [["30m", "30 minutes"], ["1h", "1 hour"], ["4h", "4 hours"], ["8h", "8 hours"], ["24h", "24 hours"], ["until", "Until…"]];
const KIND_LABELS = { user: "User", schedule: "Schedule", team: "Team" };

/**
 * Creates a group of radio buttons.
 * @param {string} name
 * @param {string} legend
 * @param {[string, string][]} options Each is a value and its text.
 * @param {string} checked
 * @param {(value: string) => void} onChange Also called for the initial value.
 */
function choices(name, legend, options, checked, onChange) {
  const group = element("fieldset", { class: "choices" }, element("legend", {}, legend), ...options.map(([value, text]) =>
    element("label", {}, element("input", { type: "radio", name, value, id: `${name}-${value}`, ...(value === checked ? { checked: "", autofocus: "" } : {}) }), text)));
  group.addEventListener("change", event => onChange(/** @type {HTMLInputElement} */ (event.target).value));
  onChange(checked);
  return group;
}

/**
 * Returns the next 09:00 in the browser's time zone, as the value of a datetime-local input.
 * @returns {string}
 */
function nextMorning() {
  const day = new Date(clocks.now());
  if (day.getHours() >= 9) day.setDate(day.getDate() + 1);
  return `${new Date(Date.UTC(day.getFullYear(), day.getMonth(), day.getDate())).toISOString().slice(0, 10)}T09:00`;
}

/**
 * Asks how long to snooze.
 * @param {string} title
 * @param {(end: SnoozeEnd) => Promise<unknown>} run
 */
export function snoozeDialog(title, run) {
  const until = /** @type {HTMLInputElement} */ (element("input", { type: "datetime-local", id: "snooze-end", required: "", value: nextMorning() }));
  const untilField = field("End time", until, `In your time zone, ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`);
  let chosen = "";
  dialog(title, [
    element("p", { class: "soft" }, "Snoozing acknowledges an incident for a limited time. If it is still open after that, escalation starts again at step 1. ",
      "The snooze ends if the incident resolves, so use a silence for an alert that keeps returning."),
    choices("snooze", "Duration", SNOOZE_PRESETS, "1h", value => {
      chosen = value;
      untilField.hidden = until.disabled = value !== "until";
    }),
    untilField,
  ], { text: "Snooze", run: () => run(chosen === "until" ? { until: new Date(until.value).toISOString() } : { duration: chosen }) });
}

/**
 * Asks for a user, a schedule or a team of the configuration, and a note.
 * @param {{title: string, about: string, verb: string, kinds: [TargetKind, ...TargetKind[]], comment: string, lowUrgency: boolean}} options
 * @param {(request: TargetRequest) => Promise<unknown>} run
 */
function targetDialog({ title, about, verb, kinds, comment, lowUrgency }, run) {
  const target = select("target", []), errors = element("div", { role: "alert" }), urgency = urgencyChoice(lowUrgency);
  const note = /** @type {HTMLInputElement} */ (element("input", { id: "target-note", maxlength: "250", autocomplete: "off", value: comment }));
  /** @type {Record<string, string[]> | undefined} */
  let names;
  /** @type {string} */
  let kind = kinds[0];
  const fill = () => target.replaceChildren(element("option", { value: "" }, names ? `Select a ${kind}` : "Loading…"),
    ...[...names?.[`${kind}s`] || []].sort().map(name => element("option", { value: name }, name)));
  target.required = true;
  dialog(title, [
    element("p", { class: "soft" }, about),
    choices("kind", "Type", kinds.map(one => [one, KIND_LABELS[one]]), kind, value => {
      kind = value;
      fill();
    }),
    field("Name", target), errors, field("Note (optional)", note), ...urgency.fields,
  ], { text: verb, run: () => run({ [kind]: target.value, comment: note.value, ...urgency.body() }) });
  callApi("api/v1/targets").then(response => {
    names = response;
    fill();
  }, e => errors.append(element("p", { class: "wrong" }, `Failed to load the names: ${e.message}`)));
}

/**
 * @param {string} title
 * @param {(request: TargetRequest) => Promise<unknown>} run
 * @param {boolean} lowUrgency
 * @param {string} [comment] The initial note.
 */
export function reassignDialog(title, run, lowUrgency, comment = "") {
  targetDialog({ title, verb: "Reassign", kinds: ["team", "user"], comment, lowUrgency,
    about: "Reassigning removes all acknowledgements and pages the new team or user. A team escalates with its own policy." }, run);
}

/**
 * @param {(request: TargetRequest) => Promise<unknown>} run
 * @param {boolean} lowUrgency
 * @param {string} comment The initial note.
 */
export function responderDialog(run, lowUrgency, comment) {
  targetDialog({ title: "Add a responder", verb: "Add responder", kinds: ["user", "schedule", "team"], comment, lowUrgency,
    about: "The responder is paged even if someone else has acknowledged the incident. The owning team does not change." }, run);
}

/**
 * Returns the field for raising the urgency, if the urgency is low, and a function that returns its part of the request.
 * @param {boolean} lowUrgency
 */
export function urgencyChoice(lowUrgency) {
  const list = select("request-urgency", [["", "Unchanged"], ["high", "High, so that pages can wake people"]]);
  return { fields: lowUrgency ? [field("Urgency", list)] : [], body: () => list.value ? { urgency: list.value } : {} };
}
