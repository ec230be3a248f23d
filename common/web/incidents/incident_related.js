/* The panels that list an incident's related and attached incidents. */
import { fullTitle } from "./incident.js";
import { showOutcome } from "./incident_actions.js";
import { attachDialog, attachOutcome, updateDialog } from "./incident_attach.js";
import { displayName } from "../lib/names.js";
import { callApi, count, element } from "../lib/page.js";
import { timeDistance } from "../lib/times.js";
import { button, padded, panel, refreshView } from "../lib/ui.js";

/**
 * @typedef {import("./incident.js").Incident} Incident
 * @typedef {import("./incident_attach.js").Candidate} Candidate
 */

const ROWS_SHOWN = 5;

/** @param {string} id */
function address(id) {
  return `#/incidents/${encodeURIComponent(id)}`;
}

/**
 * Names the cause of an attached incident, and says what would page again.
 * @param {Incident} i
 * @returns {HTMLElement[]}
 */
export function causeNotice(i) {
  if (!i.attached_to) return [];
  const next = i.release_at ? `The cause is no longer active, so this incident pages in ${timeDistance(i.release_at)} unless it resolves.`
    : "This incident pages if it gets a new alert or outlasts the cause by 5 minutes.";
  return [element("p", { id: "cause" }, "Attached to ", element("a", { href: address(i.attached_to) }, i.cause_title || "(no title)"),
    i.state === "resolved" ? "." : `. ${next}`)];
}

/** @param {Candidate} r */
function responderText(r) {
  if (r.suppressed) return r.suppressed;
  if (r.state === "triggered") return r.responder_names?.length ? `paging ${r.responder_names.map(displayName).join(", ")}` : "triggered";
  return `${r.attached_to ? "attached" : "acknowledged"} by ${displayName(r.acked_by || "")}`;
}

/** @type {Set<string>} The lists that show all their rows. */
const expanded = new Set();

addEventListener("leaveview", () => expanded.clear());

/**
 * Incidents with a comment come first, because a comment may name the cause.
 * @param {string} name
 * @param {Candidate[]} rows
 */
function list(name, rows) {
  const shown = [...rows].sort((a, b) => Number(!a.comment) - Number(!b.comment)).slice(0, expanded.has(name) ? rows.length : ROWS_SHOWN);
  const expand = () => {
    expanded.add(name);
    refreshView();
  };
  return [element("ul", { class: "plain list" }, ...shown.map(r => element("li", { class: "item", "data-key": r.id },
    element("a", { class: "name", href: address(r.id) }, fullTitle(r)),
    element("div", { class: "labels" }, `Team ${r.team} · ${responderText(r)}`),
    ...(r.comment ? [element("div", { class: "text" }, `${displayName(r.comment_by || "")}: ${r.comment}`)] : [])))),
  ...(shown.length < rows.length ? [padded(button("Show all", expand, { attributes: { id: `all-${name}` } }))] : [])];
}

/** @param {number} n */
function coincidenceText(n) {
  return `${n} ${n === 1 ? "incident of another team" : "incidents of other teams"} began here at about the same time.`;
}

/**
 * @param {Incident} i
 * @returns {Promise<HTMLElement[]>}
 */
export async function relatedPanels(i) {
  const related = i.related_incidents || 0, attached = i.attached_incidents || 0;
  if (i.by_link)
    return related ? [panel("Related incidents", [padded(coincidenceText(related), " ", element("a", { href: address(i.id) }, "Log in"), " for the list.")])] : [];
  /** @type {Candidate[]} If this request fails, the user must still be able to respond to the incident. */
  const rows = related || attached ? await callApi(`api/v1/incidents/${encodeURIComponent(i.id)}/related`).then(body => body.incidents, () => []) : [];
  const symptoms = rows.filter(r => r.attached_to === i.id), others = rows.filter(r => r.id !== i.id && r.attached_to !== i.id);
  const attach = rows.length ? [button("Attach", () => attachDialog(rows, result => showOutcome(attachOutcome(result)), i),
    { denied: i.denied?.attach, attributes: { id: "attach" } })] : [];
  const update = button("Send update", () => updateDialog(i.id, showOutcome), { shape: "send", denied: i.denied?.update, attributes: { id: "update" } });
  const isCause = attached || i.timeline?.some(e => e.what === "cause");
  return [
    ...(isCause ? [panel("Attached incidents", [padded(`${count(attached, "open incident")}. `,
      element("a", { href: `#/postmortem?incident=${encodeURIComponent(i.id)}` }, "View postmortem")), ...list("attached", symptoms)],
    element("div", { class: "acts" }, update, ...(related ? [] : attach)))] : []),
    ...(related ? [panel("Related incidents", [padded(coincidenceText(related)), ...list("related", others)], ...attach)] : []),
  ];
}
