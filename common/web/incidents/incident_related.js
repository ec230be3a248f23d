/* The panels with an incident's latest update, and with its related and attached incidents. */
import { fullTitle } from "./incident.js";
import { showOutcome } from "./incident_actions.js";
import { attachDialog, attachOutcome, likelyCausesFirst, updateDialog, withOutageBadge } from "./incident_attach.js";
import { displayName } from "../lib/names.js";
import { latestUpdate } from "./open_outages.js";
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
  const next = i.release_at ? `The cause is no longer active, so the attached alerts page in ${timeDistance(i.release_at)} unless they resolve.`
    : "This incident pages if it gets a new alert, or if an attached alert outlasts the cause by 5 minutes.";
  const takeBack = `Acknowledging or snoozing does not end the attachment. To end it, ${i.by_link ? "log in and " : ""}press Take back.`;
  return [element("p", { id: "cause" }, "Attached to ", element("a", { href: address(i.attached_to) }, i.cause_title || "(no title)"),
    i.state === "resolved" ? "." : `. ${next} ${takeBack}`)];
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
 * @param {string} name
 * @param {Candidate[]} rows
 */
function list(name, rows) {
  const shown = rows.slice(0, expanded.has(name) ? rows.length : ROWS_SHOWN);
  const expand = () => {
    expanded.add(name);
    refreshView();
  };
  return [element("ul", { class: "plain list" }, ...shown.map(r => element("li", { class: "item", "data-key": r.id },
    ...withOutageBadge(r, element("a", { class: "name", href: address(r.id) }, fullTitle(r))),
    element("div", { class: "labels" }, `Team ${r.team} · ${responderText(r)}`),
    ...(r.comment ? [element("div", { class: "text" }, `${displayName(r.comment_by || "")}: ${r.comment}`)] : [])))),
  ...(shown.length < rows.length ? [padded(button("Show all", expand, { attributes: { id: `all-${name}` } }))] : [])];
}

/**
 * Says why other incidents are related, or returns "" if none are.
 * @param {Incident} i
 */
function relationText({ related_incidents: n, open_causes: causes, state }) {
  return [
    causes && `${causes === 1 ? "An outage is" : `${causes} outages are`} also open at this site.`,
    causes && state !== "resolved" && "This incident may have another cause, so check it before you attach it.",
    n && `${n} ${n === 1 ? "incident of another team has" : "incidents of other teams have"} alerts that began here at about the same time.`,
  ].filter(Boolean).join(" ");
}

/** @param {Incident} i */
function isCause(i) {
  return !!i.attached_incidents || !!i.timeline?.some(e => e.what === "cause");
}

/**
 * @param {Incident} i
 * @returns {HTMLElement[]}
 */
export function updatePanel(i) {
  if (!i.update && (i.by_link || !isCause(i))) return [];
  return [panel("Latest update", [padded(i.update ? latestUpdate(i.update) : element("span", { class: "soft" }, "No one has written an update yet."))],
    ...(i.by_link ? [] : [button("Send update", () => updateDialog(i.id, showOutcome), { shape: "send", denied: i.denied?.update, attributes: { id: "update" } })]))];
}

/**
 * @param {Incident} i
 * @returns {Promise<HTMLElement[]>}
 */
export async function relatedPanels(i) {
  const relation = relationText(i), attached = i.attached_incidents || 0;
  if (i.by_link)
    return relation ? [panel("Related incidents", [padded(relation, " ", element("a", { href: address(i.id) }, "Log in"), " for the list.")])] : [];
  /** @type {Candidate[]} If this request fails, the user must still be able to respond to the incident. */
  const rows = relation || attached ? await callApi(`api/v1/incidents/${encodeURIComponent(i.id)}/related`).then(body => body.incidents, () => []) : [];
  const sorted = likelyCausesFirst(rows.filter(r => r.id !== i.id), i.id);
  const attach = rows.length ? [button("Attach", () => attachDialog(rows, result => showOutcome(attachOutcome(result)), i),
    { denied: i.denied?.attach, attributes: { id: "attach" } })] : [];
  return [
    ...(isCause(i) ? [panel("Attached incidents", [padded(`${count(attached, "open incident")}. `,
      element("a", { href: `#/postmortem?incident=${encodeURIComponent(i.id)}` }, "View postmortem")),
    ...list("attached", sorted.filter(r => r.attached_to === i.id))], ...(relation ? [] : attach))] : []),
    ...(relation ? [panel("Related incidents", [padded(relation), ...list("related", sorted.filter(r => r.attached_to !== i.id))], ...attach)] : []),
  ];
}
