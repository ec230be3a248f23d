/* The table of incidents, which the incident list, the digest view, Home and the team view share. */
import { fullTitle, outcome } from "./incident.js";
import { callApi, count, element, linkKey } from "../lib/page.js";
import { edge } from "../tier.js";
import { age, timeDistance } from "../lib/times.js";
import { button, person, severityBadge, stateBadge, table } from "../lib/ui.js";

/**
 * @typedef {import("./incident.js").Incident & {summary?: string, responder_names?: string[], folded?: number, folded_attached?: number,
 *   denied?: Record<string, string>}} Row
 * @typedef {{open: number, triggered: number, acknowledged: number, resolved: number, unacknowledged: number, suppressed: number,
 *   triggered_suppressed: number}} Counts
 * @typedef {{incidents: Row[], matching: number, folded?: number, folded_attached?: number, counts: Counts, denied?: Record<string, string>,
 *   standby?: boolean, idle?: string}} Listing
 * @typedef {(work: () => Promise<unknown>) => unknown} Run
 */
/**
 * @typedef {object} Options
 * @property {string} [label] The table's name for screen readers.
 * @property {import("../lib/ui.js").Column<Row>} [first] An additional first column.
 * @property {(i: Row) => Node[]} [below] Content below the summary.
 * @property {(i: Row) => string} [classes] Additional classes of the row.
 */

const NAMES_SHOWN = 3;

/**
 * Loads incidents for the table, with the unacknowledged and severe ones first.
 * @param {Record<string, string>} filters Parameters of the API, such as `{mine: "true"}`. The maximum `limit` is 100,
 *     unless `permissions` is "false".
 * @returns {Promise<Listing>}
 */
export async function loadIncidents(filters) {
  /** @type {Listing} */
  const listing = await callApi(`api/v1/incidents?${new URLSearchParams({ state: "open", order: "priority", permissions: "true", ...filters })}`);
  if (edge) for (const i of listing.incidents) i.denied = listing.denied || {}; // An edge's roles apply to all of its incidents.
  return listing;
}

/**
 * Returns a text such as "3 attached and 2 inhibited".
 * @param {{folded?: number, folded_attached?: number}} counts
 */
export function foldedText({ folded = 0, folded_attached: attached = 0 }) {
  return [attached && `${attached.toLocaleString("en-US")} attached`, folded > attached && `${(folded - attached).toLocaleString("en-US")} inhibited`]
    .filter(Boolean).join(" and ");
}

/** @param {Row} i */
function needsAck(i) {
  return !i.suppressed && (i.state === "triggered" || (i.state === "acknowledged" && !!i.new_alerts));
}

/**
 * Returns the state that the badge shows.
 * @param {Row} i
 */
function displayState(i) {
  if (i.state === "resolved") return i.state;
  if (i.suppressed) return i.suppressed === "muted" ? "Muted" : i.suppressed;
  if (i.snoozed_until && !i.new_alerts) return "snoozed";
  return i.deferred && i.state === "triggered" ? "waiting" : i.state;
}

/**
 * Says what happens next, or why no one is paged.
 * @param {Row} i
 * @returns {string}
 */
function statusText(i) {
  if (i.state === "resolved") return i.resolved_at ? `Resolved ${timeDistance(i.resolved_at)} ago` : "";
  if (i.inhibited_by) return `Inhibited by ${i.inhibited_by.map(source => source.title).join(", ")}`;
  if (i.suppressed) return "Escalation paused";
  if (i.deferred && i.next_step_at) return `Waiting for support hours · Next page in ${timeDistance(i.next_step_at)}`;
  const next = i.next_step_at ? `Next page in ${timeDistance(i.next_step_at)}` : i.terminal ? `Not escalating: ${i.terminal}` : "";
  if (i.new_alerts) return `${count(i.new_alerts, "new alert")}${next && ` · ${next}`}`;
  if (i.attached_to) return `Attached to ${i.cause_title}`;
  if (i.snoozed_until) return `Resumes in ${timeDistance(i.snoozed_until)}`;
  return i.state === "acknowledged" ? "" : next;
}

/**
 * @param {string[]} names
 * @returns {HTMLElement[]}
 */
function rest(names) {
  return names.length ? [element("span", { class: "soft", title: names.slice(0, 50).join(", ") }, ` +${names.length}`)] : [];
}

/**
 * Shows who has acknowledged the incident, or else who is being paged for it.
 * @param {Row} i
 */
function responder(i) {
  const [name, ...others] = i.acked_by && i.state !== "triggered" ? [i.acked_by] : i.suppressed ? [] : i.responder_names || [];
  const status = statusText(i);
  return [...(name ? [element("div", { class: "people" }, person(name), ...rest(others))] : []), ...(status ? [element("small", {}, status)] : [])];
}

/**
 * The key of a digest is also valid for each of its incidents, so the link passes it on.
 * @param {Row} i
 */
function title(i) {
  const href = `#/incidents/${encodeURIComponent(i.id)}${linkKey() ? `?key=${encodeURIComponent(linkKey())}` : ""}`;
  const about = [i.subject, i.summary].filter(Boolean).join(" · ");
  const alerts = i.alerts ? [element("span", { class: i.alerts > 1 ? "alert-count several" : "alert-count" }, count(i.alerts, "alert")), about && " · "] : [];
  return [element("a", { class: "name", href }, fullTitle(i)),
    ...(about || i.alerts ? [element("small", { class: "summary", title: about }, ...alerts, about)] : [])];
}

/**
 * @param {Row} i
 * @param {Run} run
 */
function ackButton(i, run) {
  return button("Acknowledge", () => run(async () => {
    const { text, bad } = outcome("ack", await callApi(`api/v1/incidents/${encodeURIComponent(i.id)}/ack`, { comment: "" }));
    if (bad) throw new Error(text);
  }), { denied: i.denied?.ack, attributes: { "aria-label": `Acknowledge ${fullTitle(i)}`, id: `ack-${i.id}` } });
}

/**
 * @param {Row[]} incidents
 * @param {Run} [run] Performs a user action. Without it, the rows have no Acknowledge button.
 * @param {Options} [options]
 * @returns {HTMLElement}
 */
export function incidentTable(incidents, run, options = {}) {
  const { label = "Incidents", first, below = () => [], classes = () => "" } = options;
  /** @type {import("../lib/ui.js").Column<Row>[]} */
  const columns = [
    { name: "State", kind: "bare at-state", cell: i => stateBadge(displayState(i)) },
    { name: "Severity", kind: "bare at-severity", cell: i => [severityBadge(i.severity), ...(i.urgency === "low" ? [element("small", {}, "Low urgency")] : [])] },
    { name: "Incident", kind: "primary at-title", cell: i => [...title(i), ...below(i)] },
    { name: "Team and sites", kind: "bare at-team", cell: i => [element("bdi", {}, i.team),
      element("small", {}, i.affected_sites.slice(0, NAMES_SHOWN).join(", "), ...rest(i.affected_sites.slice(NAMES_SHOWN)))] },
    { name: "Responder", kind: "bare at-responder", cell: responder },
    { name: "Age", kind: "bare number at-age", cell: i => age(i.opened_at) },
  ];
  if (run && incidents.some(needsAck))
    columns.push({ name: element("span", { class: "unseen" }, "Action"), kind: "at-action", cell: i => needsAck(i) ? ackButton(i, run) : "" });
  const result = table(label, first ? [first, ...columns] : columns, incidents,
    i => ({ "data-key": i.id, class: `${needsAck(i) ? "needs-ack" : ""} ${classes(i)}`.trim() }));
  result.classList.add("incident-table");
  return result;
}
