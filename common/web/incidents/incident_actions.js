/* The buttons of the incident view, the requests that they send, and the message that reports the result. */
import { reassignDialog, responderDialog, snoozeDialog, urgencyChoice } from "./incident_dialogs.js";
import * as matchers from "../lib/matchers.js";
import { sharedLabels } from "./members.js";
import { ApiError, callApi, element, linkKey } from "../lib/page.js";
import { edge } from "../tier.js";
import { banner, button, dialog, sentence } from "../lib/ui.js";

/**
 * @typedef {import("./incident.js").Incident} Incident
 * @typedef {{text: string, bad: boolean, done?: boolean, state?: string, pending?: boolean, delivered?: string}} Outcome `done` is set if the action
 *   has taken effect, even with a warning. `state` is the incident's state when the message first appeared. `delivered` replaces the text
 *   once all sites have received the action.
 * @typedef {(work: () => Promise<unknown>) => Promise<void>} RunAction
 */

/** @type {Outcome | undefined} */
let lastOutcome; // Result of the user's last action on the incident.
let focusesOutcome = false; // True if a dialog has just closed, so the result gets the focus when it appears.

/**
 * The messages for each action. `pending` is used if the action is stored but other nodes have not confirmed it.
 * @type {Record<string, {done: string, pending: string, failed: string}>}
 */
const RESULT_MESSAGES = {
  ack: { done: "Incident acknowledged.", failed: "Failed to acknowledge the incident",
    pending: "Your acknowledgement was saved but has not reached all nodes yet, so another page may still be sent." },
  snooze: { done: "Incident snoozed. The snooze ends if the incident resolves.", failed: "Failed to snooze the incident",
    pending: "Your snooze was saved but has not reached all nodes yet, so another page may still be sent." },
  takeback: { done: "Incident taken back. It is no longer attached, and you are handling it.", failed: "Failed to take the incident back",
    pending: "The incident was taken back, but the change has not reached all nodes yet, so another page may still be sent." },
  note: { done: "Note added.", failed: "Failed to add the note",
    pending: "Your note was saved but has not reached the other nodes yet." },
  escalate: { done: "Incident escalated.", failed: "Failed to escalate the incident",
    pending: "The escalation was saved but has not reached all nodes yet. If no one is paged within a minute, try again." },
  unack: { done: "Incident unacknowledged.", failed: "Failed to unacknowledge the incident",
    pending: "The incident was unacknowledged, but the change has not reached all nodes yet." },
  reassign: { done: "Incident reassigned.", failed: "Failed to reassign the incident",
    pending: "The incident was reassigned, but the change has not reached all nodes yet." },
  responders: { done: "Responder added.", failed: "Failed to add the responder",
    pending: "The request was saved but has not reached all nodes yet, so the page may be delayed." },
  resolve: { done: "Incident resolved.", failed: "Failed to resolve the incident",
    pending: "The incident was resolved, but the change has not reached all nodes yet." },
};

/**
 * Converts the result of an action to a message for the user.
 * @param {string} name
 * @param {{effective?: boolean, node?: string} | unknown} response The API response, or the error that was thrown.
 * @returns {Outcome}
 */
export function outcome(name, response) {
  const { done = "Done.", pending = "The action was saved but has not reached all nodes yet.", failed = "The action failed" } = RESULT_MESSAGES[name] || {};
  if (response instanceof ApiError && response.status === 0)
    return { text: "The node did not respond, so your action may not have been saved. It is safe to try again.", bad: true };
  if (response instanceof Error) return { text: `${failed}: ${response.message}`, bad: true };
  const { effective, node, paging, skipped, skipped_because, warning, cut_off: sites } =
    /** @type {{effective?: boolean, node?: string, paging?: string, skipped?: number, skipped_because?: string, warning?: string, cut_off?: string[]}} */ (response);
  const caution = warning ? ` ${sentence(warning)}` : "";
  if (skipped) return { text: `Skipped ${skipped}: ${skipped_because}. The other incidents are acknowledged.${caution}`, bad: true };
  if (effective !== false) return { text: (paging ? `${done} Paging ${paging}.` : done) + caution, bad: !!warning, done: true };
  if (sites && ["ack", "snooze", "takeback", "resolve"].includes(name))
    return { text: `Your action was saved but has not reached ${sites.join(", ")} yet, so another page may still be sent.${caution}`, bad: true, delivered: done + caution };
  return { pending: true, text: `${pending}${node ? ` Waiting for confirmation from ${node}, the node that pages for this incident.` : ""}${caution}`, bad: true };
}

/** Returns whether the user's last action was not confirmed by the node that pages. */
export function isOutcomePending() {
  return !!lastOutcome?.pending;
}

/**
 * Shows the result of a dialog that has sent its own request.
 * @param {Outcome} result
 */
export function showOutcome(result) {
  lastOutcome = result;
  focusesOutcome = true;
}

addEventListener("leaveview", () => { lastOutcome = undefined; });

/**
 * Forgets a success message once the state has changed, so that "Incident acknowledged." does not outlast the acknowledgement.
 * @param {Incident} i
 */
export function expireOutcome({ state, cut_off: sites, unreachable }) {
  if (lastOutcome?.delivered && !sites && !unreachable) lastOutcome = { text: lastOutcome.delivered, bad: false };
  if (!lastOutcome || lastOutcome.bad) return;
  lastOutcome.state ??= state;
  if (lastOutcome.state !== state) lastOutcome = undefined;
}

/** @returns {HTMLElement[]} */
export function outcomeMessage() {
  if (!lastOutcome) return [];
  if (focusesOutcome) setTimeout(() => document.getElementById("outcome")?.focus());
  focusesOutcome = false;
  const { text, bad, done } = lastOutcome;
  return [element("p", { id: "outcome", tabindex: "-1", role: bad ? "alert" : "status", class: !bad ? "right" : done ? "wrong caution" : "wrong" }, text)];
}

/**
 * Truncates an acknowledgement comment that exceeds an edge's limit of 200 bytes. 66 characters always fit.
 * @param {string} text
 * @returns {string}
 */
function truncateComment(text) {
  return new TextEncoder().encode(text).length > 200 ? text.slice(0, 66) : text;
}

function noteInput() {
  return /** @type {HTMLInputElement | null} */ (document.getElementById("note"));
}

/**
 * Sends an action, with the note that the user has typed unless `body` has a comment.
 * @param {Incident} i
 * @param {string} name
 * @param {object} [body]
 */
async function send(i, name, body) {
  const typed = noteInput()?.value || "", comment = edge && name !== "note" ? truncateComment(typed) : typed;
  // A link answers its own page, so the new alerts that this view shows must be included explicitly.
  const scope = i.by_link && ["ack", "snooze"].includes(name) ? { viewed: i.viewed, force: !!i.new_alerts } : {};
  /** @type {(more?: object) => Promise<unknown>} */
  const post = more => callApi(`api/v1/incidents/${encodeURIComponent(i.id)}/${name}`, { comment, ...scope, ...body, ...more });
  lastOutcome = outcome(name, await post().catch(e => {
    const change = e instanceof ApiError && e.status === 409 && /incident (.*) after your page/.exec(e.message);
    if (change && confirm(`This incident ${change[1]} after your page. Stop its escalation anyway?`)) return post({ force: true });
    throw e;
  }));
  const note = noteInput();
  if (note) note.value = "";
}

/**
 * Returns the function that a dialog calls to send its action.
 * @param {Incident} i
 * @param {string} name
 * @returns {(body?: object) => Promise<void>}
 */
function fromDialog(i, name) {
  return async body => {
    await send(i, name, body).catch(e => { throw new Error(outcome(name, e).text); });
    focusesOutcome = true;
  };
}

/**
 * Returns the confirmation prompt for resolving an incident whose alerts are still firing.
 * @param {Incident} i
 * @returns {string}
 */
function resolveQuestion(i) {
  const firing = i.members.filter(m => m.holds_open && m.state === "firing" && !m.duplicate), sites = [...new Set(firing.map(m => m.site))].join(", ");
  return `${firing.length === 1 ? "An alert is" : "Alerts are"} still firing${sites && ` in ${sites}`}. Resolve anyway?`;
}

/**
 * Asks for confirmation if a resolve was rejected because an alert is still firing.
 * @param {Incident} shown
 * @param {unknown} e
 * @returns {Promise<boolean>} False if the error has another cause.
 */
async function confirmResolve(shown, e) {
  if (!(e instanceof ApiError) || e.status !== 409) return false;
  /** @type {Incident} */
  const i = await callApi(`api/v1/incidents/${encodeURIComponent(shown.id)}`);
  if (i.state === "resolved") return false;
  lastOutcome = undefined;
  const effect = i.unreachable?.may_page ? `Resolving stops the global tier's pages, but the edges of ${i.unreachable.sites.join(", ")} may still page.`
    : "Resolving stops all pages for this incident.";
  dialog("Resolve incident", [element("p", {}, resolveQuestion(i)), element("p", { class: "soft" }, effect)],
    { text: "Resolve", run: () => fromDialog(i, "resolve")({ force: true }) });
  return true;
}

/**
 * Performs an action that needs no further input.
 * @param {Incident} i
 * @param {string} name
 * @param {RunAction} runAction
 */
async function act(i, name, runAction) {
  await runAction(() => send(i, name).catch(async e => {
    if (e instanceof ApiError && e.status === 401 && !linkKey()) throw e; // runAction offers a login.
    if (name !== "resolve" || !await confirmResolve(i, e)) lastOutcome = outcome(name, e);
  }));
  if (lastOutcome && document.getElementById("outcome")?.textContent !== lastOutcome.text) { // The view failed to reload.
    document.getElementById("outcome")?.remove();
    document.querySelector("#response #status")?.after(...outcomeMessage());
  }
  document.getElementById("outcome")?.focus(); // The button has disappeared, so move the keyboard focus to the result.
}

/** @param {Incident} i */
function confirmEscalation(i) {
  const who = i.escalates_to, urgency = urgencyChoice(i.urgency === "low");
  dialog("Escalate now?", [element("p", {}, who ? `This will page ${who}.` : "No one can be paged for a further step right now."),
    ...(i.urgency === "low" ? [element("p", { class: "soft" }, "If you raise the urgency, the escalation starts again instead.")] : []),
    ...(i.acked_by ? [element("p", { class: "soft" }, "Escalating removes all acknowledgements.")] : []), ...urgency.fields],
  { text: "Escalate", run: () => fromDialog(i, "escalate")(urgency.body()) });
}

/**
 * Returns the address of the silence form, or "" if the incident cannot be silenced by its labels. The form starts with
 * the whole incident if new alerts are paging, and otherwise with the labels that the current alerts share.
 * @param {Incident} i
 */
function silenceAddress(i) {
  if (!edge && i.members.length) return `#/silences/new?incident=${matchers.encode(i.id)}${i.new_alerts ? "" : "&scope=current"}`;
  if (i.by_link) return "";
  const labels = i.alarm_labels || sharedLabels(i.members);
  return Object.keys(labels).length ? `#/silences/new?${matchers.filter(matchers.of(labels))}` : "";
}

/**
 * Explains a locked Acknowledge button without a tap on it, because the escalation continues meanwhile.
 * @param {Record<string, string>} [denied]
 * @returns {HTMLElement[]}
 */
export function lockedHint(denied) {
  return denied?.ack ? [banner("info", sentence(denied.ack))] : [];
}

/**
 * Renders the action buttons. A user who arrived through a page link gets fewer actions than a logged-in user, and so
 * does every user at an edge.
 * @param {Incident} i
 * @param {RunAction} runAction
 * @returns {HTMLElement}
 */
export function actionForm(i, runAction) {
  const note = /** @type {HTMLInputElement} */ (element("input", {
    "aria-label": "Note", "aria-keyshortcuts": "n", placeholder: "Note (optional)", maxlength: "250", id: "note", autocomplete: "off" }));
  const open = i.state !== "resolved", owed = i.state === "triggered" || (open && (!!i.new_alerts || !!i.called));
  const loggedIn = open && !i.by_link, silence = silenceAddress(i);
  /** @type {Record<string, string | undefined> | undefined} A link cannot silence, but the form that it opens uses the user's login. */
  const denied = i.by_link ? { ...i.denied, silence: undefined } : i.denied;
  /** @type {(name: string, text: string, shape: import("../lib/icons.js").IconName, run?: () => unknown, key?: string) => HTMLElement} */
  const action = (name, text, shape, run = () => act(i, name, runAction), key = "") => button(text, run, { shape, denied: denied?.[name], attributes: {
    id: name === "note" ? "add" : name, ...(name === "ack" && owed ? { class: "first" } : {}), ...(key ? { "aria-keyshortcuts": key, title: `Shortcut: ${key}` } : {}) } });
  const add = action("note", "Add note", "note", () => {
    note.setCustomValidity(note.value.trim() ? "" : "Enter a note.");
    if (note.reportValidity()) act(i, "note", runAction);
  });
  const buttons = [
    (owed || i.may_return || (open && i.acked_by !== i.you))
      && action("ack", owed || !open ? "Acknowledge" : "Also acknowledge", "eye", undefined, "y"),
    loggedIn && !edge && !!i.attached_to && action("takeback", "Take back", "user"),
    loggedIn && !edge && action("resolve", "Resolve", "check"),
    (open || i.may_return) && action("snooze", "Snooze", "clock", () => snoozeDialog("Snooze incident", fromDialog(i, "snooze"))),
    open && !edge && action("escalate", "Escalate", "up", () => confirmEscalation(i), "e"),
    loggedIn && !edge && i.state === "acknowledged" && action("unack", "Unacknowledge", "history"),
    loggedIn && !edge && action("reassign", "Reassign", "route", () => reassignDialog("Reassign incident", fromDialog(i, "reassign"), i.urgency === "low", noteInput()?.value)),
    loggedIn && !edge && action("responders", "Add responder", "people", () => responderDialog(fromDialog(i, "responders"), i.urgency === "low", noteInput()?.value || "")),
    open && !!silence && action("silence", "Silence", "muted", () => location.assign(silence)),
  ].flatMap(b => b || []);
  // A refresh keeps a form whose markup is unchanged, so the markup includes the data that the handlers use.
  const buttonForm = element("form", { id: "incident-buttons", class: "incident-buttons", "data-for": JSON.stringify([i.escalates_to, i.acked_by, i.urgency, i.viewed, silence]) }, ...buttons);
  // The note has its own form, because a refresh also keeps a form that the user is typing in.
  const noteForm = element("form", { id: "incident-note", class: "incident-note", novalidate: "" }, note, add);
  note.addEventListener("input", () => note.setCustomValidity(""));
  noteForm.addEventListener("submit", event => {
    event.preventDefault();
    /** @type {HTMLElement} */ (document.querySelector("#ack.first") || add).click();
  });
  return element("div", { id: "incident-actions", class: "incident-actions" }, ...(buttons.length ? [buttonForm] : []), noteForm,
    ...(owed ? lockedHint(i.denied) : []));
}
