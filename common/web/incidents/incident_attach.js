/* The dialogs that attach incidents to their cause, and that send an update to the people who were paged. */
import { fullTitle } from "./incident.js";
import { callApi, count, element } from "../lib/page.js";
import { dialog, field, select, sentence } from "../lib/ui.js";

/**
 * @typedef {import("./incident_table.js").Row & {comment?: string, comment_by?: string, not_a_cause?: string, not_attachable?: string}} Candidate
 * @typedef {{effective: boolean, attached: number, unanswered_alerts: number, skipped: {id: string, title?: string, reason: string}[]}} Result
 */

/** @type {[string, string][]} */
const DURATIONS = [["1h", "1 hour"], ["4h", "4 hours"], ["8h", "8 hours"], ["24h", "24 hours"]];
const NEW_CAUSE = "new";

/** @param {Record<string, string>} attributes */
function input(attributes) {
  return /** @type {HTMLInputElement} */ (element("input", attributes));
}

/** @param {Result} result */
export function attachOutcome({ effective, attached, unanswered_alerts: unanswered, skipped }) {
  const warnings = [
    ...skipped.map(s => `Skipped ${s.title || s.id}: ${s.reason}.`),
    ...(unanswered ? [`${count(unanswered, "new alert")} will still page.`] : []),
    ...(effective ? [] : ["The change has not reached all nodes yet, so another page may still be sent."]),
  ];
  return { text: [`Attached ${count(attached, "incident")}.`, ...warnings].join(" "), bad: warnings.length > 0 };
}

/** @param {Candidate} row */
function candidate(row) {
  const box = input({ type: "checkbox", id: `symptom-${row.id}` });
  const radio = input({ type: "radio", name: "cause", value: row.id, id: `cause-${row.id}`, "aria-label": `Cause: ${fullTitle(row)}` });
  const remarks = [row.team, row.subject, (row.alerts || 0) > 1 && count(row.alerts || 0, "alert"), row.not_attachable,
    row.attached_to && `attached to ${row.cause_title}`, row.comment];
  const item = element("li", {},
    element("label", {}, box, element("span", {}, element("bdi", {}, fullTitle(row)), element("small", {}, remarks.filter(Boolean).join(" · ")))),
    ...(row.not_a_cause ? [] : [element("label", {}, radio, "Cause")]));
  /** @type {boolean | undefined} */
  let wanted; // The user's own choice, which outlasts a change of the cause.
  box.addEventListener("change", () => { wanted = box.checked; });
  /** @param {string} cause */
  const follow = cause => {
    radio.checked = cause === row.id;
    box.disabled = radio.checked || !!row.not_attachable;
    box.checked = !box.disabled && (wanted ?? (!row.attached_to || row.attached_to === cause));
  };
  return { row, item, box, follow };
}

/**
 * Offers a manual incident as the cause.
 * @param {string} team
 */
function newCause(team) {
  const title = input({ id: "cause-title", required: "", maxlength: "200", autocomplete: "off" });
  const titleField = field("Title of the new incident", title, `Creating it pages team ${team} once. Resolve it when the outage has ended.`);
  // If the user submits again after an error, the key prevents a second incident.
  const key = crypto.getRandomValues(new Uint32Array(4)).join("-");
  return {
    titleField,
    item: element("li", {}, element("span", {}, "A new incident"), element("label", {},
      input({ type: "radio", name: "cause", value: NEW_CAUSE, id: "cause-new", "aria-label": "Cause: a new incident" }), "Cause")),
    /** @param {string} cause */
    follow: cause => { titleField.hidden = title.disabled = cause !== NEW_CAUSE; },
    /** @returns {Promise<string>} */
    create: async () => (await callApi("api/v1/incidents", { title: title.value, team, idempotency_key: key })).id,
  };
}

/**
 * Asks which of the incidents is the cause, and attaches the selected other incidents to it.
 * @param {Candidate[]} rows
 * @param {(result: Result) => void} report
 * @param {import("./incident.js").Incident} [from] The incident whose view is open.
 */
export function attachDialog(rows, report, from) {
  const candidates = [...rows].sort((a, b) => Number(!a.comment) - Number(!b.comment)).map(candidate), manual = newCause(from?.team || "root");
  const list = element("ul", { class: "plain attach-list", "aria-label": "Incidents" }, manual.item, ...candidates.map(c => c.item));
  const duration = select("attach-duration", DURATIONS, "4h"), comment = input({ id: "attach-comment", maxlength: "250", autocomplete: "off" });
  let cause = from?.attached_incidents ? from.id : "";
  const total = element("small", { role: "status" });
  const follow = () => {
    for (const c of [...candidates, manual]) c.follow(cause);
    total.textContent = `${candidates.filter(c => c.box.checked).length} of ${candidates.length} selected`;
  };
  list.addEventListener("change", ({ target }) => {
    if (target instanceof HTMLInputElement && target.type === "radio") cause = target.value;
    follow();
  });
  follow();
  dialog("Attach incidents", [
    element("p", { class: "soft" }, "Choose the cause. Attaching acknowledges it, snoozes the selected incidents and notifies their teams."),
    list, total, manual.titleField, field("Message (optional)", comment), field("Maximum duration", duration),
  ], { text: "Attach", run: async () => {
    const chosen = candidates.filter(c => c.box.checked).map(c => c.row);
    if (!cause) throw new Error("Choose the incident that is the cause.");
    if (!chosen.length) throw new Error("Select at least one incident to attach.");
    const id = cause === NEW_CAUSE ? await manual.create() : cause;
    report(await callApi(`api/v1/incidents/${encodeURIComponent(id)}/attach`, { incidents: chosen.map(r => r.id),
      viewed: Object.fromEntries(chosen.map(r => [r.id, r.viewed])), duration: duration.value, comment: comment.value }));
  } });
}

/**
 * @param {string} id
 * @param {(outcome: import("./incident_actions.js").Outcome) => void} report
 */
export function updateDialog(id, report) {
  const text = /** @type {HTMLTextAreaElement} */ (element("textarea", { id: "update-text", rows: "3", maxlength: "250", required: "" }));
  dialog("Send an update", [field("Message", text, "Everyone who was paged for this incident or an attached one gets it. It never makes a phone call.")],
    { text: "Send", run: async () => {
      const { warning } = await callApi(`api/v1/incidents/${encodeURIComponent(id)}/update`, { comment: text.value });
      report({ text: warning ? sentence(warning) : "Your update is being sent.", bad: false });
    } });
}
