/* The dialogs that attach incidents to their cause, and that send an update to the people who were paged. */
import { fullTitle } from "./incident.js";
import { displayName } from "../lib/names.js";
import { callApi, count, element } from "../lib/page.js";
import { badge, dialog, field, select, sentence } from "../lib/ui.js";

/**
 * @typedef {import("./incident_table.js").Row & {comment?: string, comment_by?: string, not_a_cause?: string, not_attachable?: string,
 *   preselected?: boolean, is_cause?: boolean}} Candidate
 * @typedef {{effective: boolean, attached: number, unanswered_alerts: number, skipped: {id: string, title?: string, reason: string}[]}} Result
 */

/** @type {[string, string][]} */
const DURATIONS = [["1h", "1 hour"], ["4h", "4 hours"], ["8h", "8 hours"], ["24h", "24 hours"]];
const NEW_CAUSE = "new";
const COMMENTED_FIRST = 2; // More rows above the symptoms would push them out of sight on a phone.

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

/**
 * Sorts related incidents so that the likely causes come first, followed by the preselected symptoms. The likely causes are those of
 * open outages, and the newest incidents with a comment, because a comment may name the cause.
 * @param {Candidate[]} rows
 * @param {string} ownId The incident whose view is open.
 */
export function likelyCausesFirst(rows, ownId) {
  const oldestFirst = [...rows].sort((a, b) => Date.parse(a.opened_at) - Date.parse(b.opened_at));
  const commented = oldestFirst.filter(r => r.comment && !r.is_cause && !r.not_a_cause).slice(-COMMENTED_FIRST);
  /** @type {(r: Candidate) => number} */
  const rank = r => [r.is_cause, commented.includes(r), r.id === ownId, r.preselected, !r.attached_to && !r.not_attachable, true].findIndex(Boolean);
  return oldestFirst.sort((a, b) => rank(a) - rank(b));
}

/**
 * Returns the incident's title, with a badge if it is the cause of an open outage.
 * @param {Candidate} row
 * @param {HTMLElement} title
 */
export function withOutageBadge(row, title) {
  return row.is_cause || row.folded_attached ? [title, " ", badge("Open outage", "warning")] : [title];
}

/**
 * Says who has answered the incident, or else why it is not preselected.
 * @param {Candidate} row
 */
function stateRemark(row) {
  if (row.not_attachable && !row.is_cause) return row.not_attachable;
  if (row.preselected) return "";
  if (row.preselected === false && !row.is_cause && (row.state === "triggered" || row.new_alerts)) return "has unrelated alerts";
  if (row.attached_to) return `attached to ${row.cause_title}`;
  return row.acked_by && row.state === "acknowledged" ? `acknowledged by ${displayName(row.acked_by)}` : "";
}

/**
 * @param {Candidate} row
 * @param {boolean} selected
 */
function candidate(row, selected) {
  const box = input({ type: "checkbox", id: `symptom-${row.id}` });
  const radio = input({ type: "radio", name: "cause", value: row.id, id: `cause-${row.id}`, "aria-label": `Cause: ${fullTitle(row)}` });
  const remarks = [row.team, stateRemark(row), row.comment, row.subject, (row.alerts || 0) > 1 && count(row.alerts || 0, "alert")].filter(Boolean).join(" · ");
  const item = element("li", { class: "attach-row" },
    element("label", {}, box, element("span", {}, ...withOutageBadge(row, element("bdi", {}, fullTitle(row))), element("small", { title: remarks }, remarks))),
    ...(row.not_a_cause ? [] : [element("label", {}, radio, "Cause")]));
  /** @param {boolean} wanted The choice outlasts a change of the cause. */
  const choose = wanted => { selected = wanted; };
  box.addEventListener("change", () => choose(box.checked));
  /** @param {string} cause */
  const follow = cause => {
    radio.checked = cause === row.id;
    box.disabled = radio.checked || !!row.not_attachable;
    box.checked = !box.disabled && selected;
  };
  return { row, item, box, choose, follow };
}

/**
 * Offers a manual incident as the cause.
 * @param {string} team
 */
function newCause(team) {
  const title = input({ id: "cause-title", required: "", maxlength: "200", autocomplete: "off" });
  const titleField = field("Title of the new incident", title, `It belongs to team ${team} and is acknowledged by you, so no one is paged. Resolve it when the outage has ended.`);
  // If the user submits again after an error, the key prevents a second incident.
  const key = crypto.getRandomValues(new Uint32Array(4)).join("-");
  return {
    titleField,
    item: element("div", { class: "attach-row" }, element("span", {}, "A new incident"), element("label", {},
      input({ type: "radio", name: "cause", value: NEW_CAUSE, id: "cause-new", "aria-label": "Cause: a new incident" }), "Cause")),
    /** @param {string} cause */
    follow: cause => { titleField.hidden = title.disabled = cause !== NEW_CAUSE; },
    /** @returns {Promise<string>} */
    create: async () => (await callApi("api/v1/incidents", { title: title.value, team, as_cause: true, idempotency_key: key })).id,
  };
}

/**
 * Asks which of the incidents is the cause, and attaches the selected other incidents to it.
 * @param {Candidate[]} rows
 * @param {(result: Result) => void} report
 * @param {import("./incident.js").Incident} [from] The incident whose view is open. Without it, the rows are the user's own selection.
 */
export function attachDialog(rows, report, from) {
  const candidates = from ? likelyCausesFirst(rows, from.id).map(row => candidate(row, !!row.preselected)) : rows.map(row => candidate(row, true));
  const manual = newCause(from?.team || "root"), all = input({ type: "checkbox", id: "attach-all" }), total = element("small", { id: "attach-total", role: "status" });
  const choices = element("div", { class: "attach-choices" },
    element("div", { class: "attach-row" }, element("label", {}, all, "Select all"), total),
    element("ul", { class: "plain attach-list", "aria-label": "Incidents" }, ...candidates.map(c => c.item)), manual.item);
  const duration = select("attach-duration", DURATIONS, "4h"), comment = input({ id: "attach-comment", maxlength: "250", autocomplete: "off" });
  let cause = from?.attached_incidents ? from.id : "";
  const follow = () => {
    for (const c of [...candidates, manual]) c.follow(cause);
    const selectable = candidates.filter(c => !c.box.disabled).length, selected = candidates.filter(c => c.box.checked).length;
    all.checked = selected > 0 && selected === selectable;
    all.indeterminate = selected > 0 && selected < selectable;
    total.textContent = `${selected} of ${selectable} selected`;
  };
  choices.addEventListener("change", ({ target }) => {
    if (target instanceof HTMLInputElement && target.type === "radio") cause = target.value;
    if (target === all) for (const c of candidates) c.choose(all.checked);
    follow();
  });
  follow();
  dialog("Attach incidents", [
    element("p", { class: "soft" }, "Choose the cause. It is acknowledged unless someone is handling it. The selected incidents are snoozed, and their teams are notified."),
    choices, manual.titleField, element("div", { class: "fields" }, field("Message (optional)", comment), field("Maximum duration", duration)),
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
  dialog("Send an update", [field("Message", text,
    "It goes to everyone who was paged for this incident or an attached one, and to the people who are on call for those teams now. It never makes a phone call.")],
    { text: "Send", run: async () => {
      const { warning } = await callApi(`api/v1/incidents/${encodeURIComponent(id)}/update`, { comment: text.value });
      report({ text: warning ? sentence(warning) : "Your update is being sent.", bad: false });
    } });
}
