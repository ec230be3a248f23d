/* The selection in the incident list, and the actions on the selected incidents. */
import { fullTitle } from "./incident.js";
import { attachDialog } from "./incident_attach.js";
import { reassignDialog, snoozeDialog } from "./incident_dialogs.js";
import { ApiError, callApi, count, element } from "../lib/page.js";
import { edge } from "../tier.js";
import { banner, button, dialog, field, sentence } from "../lib/ui.js";

/**
 * @typedef {import("./incident_table.js").Row} Row
 * @typedef {{action: keyof typeof DONE, total: number, unconfirmed: number, failures: {title: string, reason: string}[],
 *   warnings?: {title: string, reason: string}[], skipped?: number, shown?: boolean}} Result
 */

const DONE = { ack: "Acknowledged", snooze: "Snoozed", resolve: "Resolved", reassign: "Reassigned", attach: "Attached", note: "Added the note to" };
// These actions skip a suppressed incident, because it would not page when its suppression ends.
const ANSWERS = new Set(["ack", "snooze", "resolve"]);
const LINK_ID_LENGTH = 12; // Keeps a link to many incidents short enough for proxies.
const PARALLEL_REQUESTS = 5; // A browser opens six connections to a node, and refreshes need one of them.
/** @type {Set<string>} */
const selected = new Set();
/** @type {Result | undefined} */
let lastResult;

addEventListener("leaveview", () => {
  selected.clear();
  lastResult = undefined;
});

/** @param {Result} result */
export function setBulkResult(result) {
  lastResult = result;
}

/** @param {Row[]} rows */
export function selectRows(rows) {
  for (const i of rows) selected.add(i.id);
}

/** @param {Row} i */
export function isSelected(i) {
  return selected.has(i.id);
}

/**
 * Deselects the incidents that have left the list, so that an action applies only to incidents that still match the filters.
 * @param {Row[]} rows
 */
export function keepSelection(rows) {
  const listed = new Set(rows.map(i => i.id));
  for (const id of selected) if (!listed.has(id)) selected.delete(id);
}

/**
 * A checkbox keeps its first listener across refreshes, so `onChange` must not depend on the data that it was rendered from.
 * @param {Record<string, string>} attributes
 * @param {boolean} checked
 * @param {(checked: boolean) => void} onChange
 */
function checkbox(attributes, checked, onChange) {
  const box = /** @type {HTMLInputElement} */ (element("input", { type: "checkbox", ...attributes }));
  box.checked = checked;
  box.addEventListener("change", () => onChange(box.checked));
  return box;
}

/**
 * @param {() => void} redraw
 * @returns {import("../lib/ui.js").Column<Row>}
 */
export function selectionColumn(redraw) {
  return { name: element("span", { class: "unseen" }, "Select"), kind: "at-select", cell: i => element("label", {},
    checkbox({ id: `select-${i.id}`, "aria-label": `Select ${fullTitle(i)}` }, isSelected(i), checked => {
      if (checked) selected.add(i.id);
      else selected.delete(i.id);
      redraw();
    })) };
}

/**
 * Applies an action to each incident. The incidents for which it fails stay selected. Throws if it fails for all of them
 * for the same reason, so that a dialog stays open with its input.
 * @param {Result["action"]} action
 * @param {Row[]} incidents
 * @param {object} body
 */
async function applyToAll(action, incidents, body) {
  const isAnswer = ANSWERS.has(action), queue = incidents.filter(i => !(isAnswer && i.suppressed));
  /** @type {Result} */
  const result = { action, total: queue.length, skipped: incidents.length - queue.length, unconfirmed: 0, failures: [] };
  /** @type {ApiError | undefined} */
  let fatal; // Set if further requests would fail too, because the node is unreachable or the session has ended.
  const work = async () => {
    for (let incident = queue.shift(); incident; incident = queue.shift()) {
      try {
        if (fatal) throw fatal;
        const response = await callApi(`api/v1/incidents/${encodeURIComponent(incident.id)}/${action}`, isAnswer ? { ...body, skip_suppressed: true } : body);
        if (response.effective === false) result.unconfirmed++;
        if (response.warning) (result.warnings ??= []).push({ title: fullTitle(incident), reason: response.warning });
        selected.delete(incident.id);
      } catch (e) {
        if (e instanceof ApiError && (e.status === 0 || e.status === 401)) fatal = e;
        result.failures.push({ title: fullTitle(incident), reason: e instanceof Error ? e.message : String(e) });
      }
    }
  };
  lastResult = undefined;
  await Promise.all(Array.from({ length: PARALLEL_REQUESTS }, work));
  const reason = result.failures[0]?.reason || "";
  if (reason && result.failures.filter(failure => failure.reason === reason).length === result.total) throw fatal || new Error(sentence(reason));
  lastResult = result;
}

/** @param {Row[]} incidents */
function resolveDialog(incidents) {
  const force = checkbox({ id: "force" }, false, () => {});
  dialog(`Resolve ${count(incidents.length, "incident")}`, [
    element("p", { class: "soft" }, "Resolving cannot be undone. It stops all pages, except those from an unreachable site on standby. An incident normally resolves by itself when its alerts stop firing."),
    element("p", {}, element("label", {}, force, " Resolve even if alerts are still firing")),
  ], { text: "Resolve", run: () => applyToAll("resolve", incidents, { force: force.checked }) });
}

/** @param {Row[]} incidents */
function noteDialog(incidents) {
  const note = /** @type {HTMLTextAreaElement} */ (element("textarea", { id: "bulk-text", rows: "3", maxlength: "1000", required: "" }));
  dialog(`Add a note to ${count(incidents.length, "incident")}`, [field("Note", note)],
    { text: "Add note", run: () => applyToAll("note", incidents, { comment: note.value }) });
}

/** @param {import("./incident_attach.js").Result} result */
function reportAttached({ attached, skipped, effective }) {
  selected.clear();
  lastResult = { action: "attach", total: attached + skipped.length, unconfirmed: effective ? 0 : attached,
    failures: skipped.map(({ id, title = id, reason }) => ({ title, reason })) };
}

/**
 * @param {Row[]} incidents The selected incidents.
 * @param {import("./incident_table.js").Run} run
 */
function actionButtons(incidents, run) {
  const what = count(incidents.length, "incident"), open = incidents.some(i => i.state !== "resolved");
  /** @type {(action: Result["action"], text: string, onPress: () => unknown) => HTMLElement} */
  const one = (action, text, onPress) => button(text, onPress, {
    denied: incidents.every(i => i.denied?.[action]) ? incidents[0]?.denied?.[action] : undefined,
    attributes: { id: `bulk-${action}`, class: action === "ack" ? "first" : "" } });
  return [
    ...(open ? [
      one("ack", "Acknowledge", () => run(() => applyToAll("ack", incidents, { comment: "" }))),
      one("snooze", "Snooze", () => snoozeDialog(`Snooze ${what}`, end => applyToAll("snooze", incidents, end))),
    ] : []),
    ...(open && !edge ? [
      one("resolve", "Resolve", () => resolveDialog(incidents)),
      one("reassign", "Reassign", () => reassignDialog(`Reassign ${what}`, request => applyToAll("reassign", incidents, request),
        incidents.some(i => i.urgency === "low"))),
      ...(incidents.length > 1 ? [button("Attach", () => attachDialog(incidents, reportAttached), { attributes: { id: "bulk-attach" },
        denied: incidents.find(i => i.denied?.snooze)?.denied?.snooze })] : []),
    ] : []),
    one("note", "Add note", () => noteDialog(incidents)),
    ...(edge ? [] : [element("a", { class: "button", id: "bulk-timeline",
      href: `#/postmortem?${new URLSearchParams(incidents.map(i => ["incident", i.id.slice(0, LINK_ID_LENGTH)]))}` }, "View timeline")]),
  ];
}

/**
 * Renders the checkbox that selects all rows, and the actions if there is a selection.
 * @param {() => Row[]} rows Returns the rows that can be selected.
 * @param {import("./incident_table.js").Run} run
 * @param {() => void} redraw
 * @param {HTMLElement[]} extend Offers to select the other pages too. It is shown when all rows are selected.
 */
export function bulkBar(rows, run, redraw, extend) {
  const incidents = rows().filter(isSelected);
  const all = checkbox({ id: "select-all" }, incidents.length === rows().length, checked => {
    selected.clear();
    if (checked) selectRows(rows());
    redraw();
  });
  return element("div", { id: "bulk", class: incidents.length ? "bulk active" : "bulk", role: "group", "aria-label": "Bulk actions" },
    element("label", {}, all, incidents.length ? `${incidents.length} of ${rows().length} selected` : "Select all"),
    ...(incidents.length === rows().length ? extend : []),
    ...(incidents.length ? [element("div", { class: "acts" }, ...actionButtons(incidents, run))] : []));
}

/**
 * @param {string} label
 * @param {Result["failures"]} items
 */
function reasonList(label, items) {
  return element("ul", { tabindex: "0", "aria-label": label }, ...items.map(({ title, reason }) =>
    element("li", {}, element("strong", {}, title), `: ${sentence(reason)}`)));
}

/** Reports the result of the last bulk action. */
export function bulkResult() {
  if (!lastResult) return [];
  const { action, total, skipped, unconfirmed, failures, warnings } = lastResult;
  const needsAttention = failures.length || unconfirmed || warnings;
  const result = banner(needsAttention ? "warning" : "fine",
    `${DONE[action]} ${failures.length ? `${total - failures.length} of ` : ""}${count(total, "incident")}.`,
    action === "snooze" ? " A snooze ends if its incident resolves." : "",
    skipped ? ` Skipped ${count(skipped, "suppressed incident")}. To respond to a suppressed incident, open it.` : "",
    unconfirmed ? ` For ${count(unconfirmed, "incident")}, the change has not reached all nodes yet${action === "note" ? "" : ", so another page may still be sent"}.` : "",
    ...(warnings ? [reasonList("Warnings", warnings)] : []),
    ...(failures.length ? [` The action failed for ${count(failures.length, "incident")}:`, reasonList("Failures", failures)] : []));
  result.id = "bulk-result";
  if (needsAttention) {
    result.setAttribute("role", "alert");
    // The user may have scrolled far down the list, and must not miss a failure.
    if (!lastResult.shown) requestAnimationFrame(() => document.getElementById(result.id)?.scrollIntoView({ block: "nearest" }));
  }
  lastResult.shown = true;
  return [result];
}
