/* The incident list grouped by site, team or alert name. The node counts the groups, so they cover all matching incidents. */
import { formatCount } from "../lib/chart_scale.js";
import { setBulkResult } from "./incident_bulk.js";
import { GROUPINGS, listAddress } from "./incident_filters.js";
import { ApiError, callApi, element, send, timeoutSignal } from "../lib/page.js";
import { badge, button, dialog, table } from "../lib/ui.js";

/**
 * @typedef {{name: string, incidents: number, unacknowledged: number}} Group
 * @typedef {{id: string, title: string, team: string, state: string, changed_at: string}} Member
 * @typedef {{at: string, groups: Group[], groups_total: number, members: Member[]}} Grouping
 * @typedef {import("./incident_bulk.js").Result} Result
 */

const NAMES_SHOWN = 100;
const BATCH_SIZE = 500; // The limit of a bulk request.
const BATCH_TIMEOUT_MS = 60000;
const SEARCH_LENGTH = 60; // A search is limited to 200 bytes, and a character can have three.
const CHANGED = "skipped because it was acknowledged, resolved, suppressed or reassigned in the meantime";

/**
 * @param {Record<string, string>} query The list's filters and `group_by`. With `group`, the response lists the incidents
 *     of that group that need a response.
 * @returns {Promise<Grouping>}
 */
export function loadGroups(query) {
  return callApi(`api/v1/incident-counts?${new URLSearchParams(query)}`);
}

/** @param {number} n */
function incidentCount(n) {
  return `${formatCount(n)} ${n === 1 ? "incident" : "incidents"}`;
}

/**
 * Acknowledges incidents of one team, and returns the node's response for each incident that it did not skip.
 * @param {Member[]} batch Either triggered incidents, or a single acknowledged incident that has new alerts.
 * @returns {Promise<{id: string, status: number, answer: {error?: string, detail?: string, effective?: boolean, warning?: string}}[]>}
 */
async function sendBatch(batch) {
  const { id, team, state } = /** @type {Member} */ (batch[0]);
  // A bulk request acknowledges only triggered incidents.
  if (state !== "triggered") return [{ id, status: 200, answer: await callApi(`api/v1/incidents/${encodeURIComponent(id)}/ack`, { comment: "" }) }];
  const response = await send("api/v1/incidents/acts", { method: "POST", headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ act: "ack", team, only: batch.map(i => i.id), most: BATCH_SIZE }) }, timeoutSignal(BATCH_TIMEOUT_MS));
  const body = await response.json().catch(() => ({}));
  if (!body.incidents) throw new ApiError(response.status, body.detail || body.error || `HTTP ${response.status}`);
  return body.incidents;
}

/** @param {Member[]} members */
function batchesOf(members) {
  /** @type {Member[][]} */
  const batches = [];
  /** @type {Map<string, Member[]>} */
  const latest = new Map();
  for (const i of members) {
    const batch = latest.get(i.team);
    if (i.state === "triggered" && batch && batch.length < BATCH_SIZE) {
      batch.push(i);
      continue;
    }
    const next = [i];
    batches.push(next);
    if (i.state === "triggered") latest.set(i.team, next);
  }
  return batches;
}

/**
 * Acknowledges the incidents that the dialog listed, except for those that have changed since then.
 * @param {Record<string, string>} query
 * @param {Grouping} shown
 */
async function acknowledge(query, shown) {
  const current = new Map((await loadGroups(query)).members.map(i => [i.id, i]));
  /** @type {Result} */
  const result = { action: "ack", total: shown.members.length, unconfirmed: 0, failures: [] };
  const unchanged = shown.members.flatMap(incident => {
    const now = current.get(incident.id);
    if (now && Date.parse(now.changed_at) <= Date.parse(shown.at)) return [now];
    result.failures.push({ title: incident.title, reason: now ? "skipped because it got new alerts, reopened or was reassigned in the meantime" : CHANGED });
    return [];
  });
  let fatal = ""; // Set if further requests would fail too, because the node is unreachable or the session has ended.
  for (const batch of batchesOf(unchanged)) {
    let missing = fatal || CHANGED;
    const responses = fatal ? [] : await sendBatch(batch).catch(e => {
      missing = e instanceof Error ? e.message : String(e);
      if (e instanceof ApiError && (e.status === 0 || e.status === 401)) fatal = missing;
      return [];
    });
    for (const incident of batch) {
      const response = responses.find(r => r.id === incident.id);
      if (!response || response.status >= 400) result.failures.push({ title: incident.title, reason: response?.answer.detail || response?.answer.error || missing });
      else if (response.answer.effective === false) result.unconfirmed++;
      if (response?.answer.warning) (result.warnings ??= []).push({ title: incident.title, reason: response.answer.warning });
    }
  }
  setBulkResult(result);
}

/**
 * @param {Record<string, string>} query
 * @param {string} label The group's name for people.
 */
async function acknowledgeDialog(query, label) {
  const shown = await loadGroups(query), { members } = shown;
  if (!members.length) throw new Error(`No incident in the group ${label} needs a response anymore.`);
  return () => dialog(`Acknowledge ${incidentCount(members.length)}`, [
    element("p", {}, "These incidents in the group ", element("strong", {}, label), " need a response. Incidents that open later are not acknowledged."),
    element("ul", { id: "group-members", class: "tall", tabindex: "0", "aria-label": "Incidents to acknowledge" },
      ...members.slice(0, NAMES_SHOWN).map(i => element("li", {}, element("bdi", {}, i.title), element("span", { class: "soft" }, " · ", i.team))),
      ...(members.length > NAMES_SHOWN ? [element("li", {}, `and ${formatCount(members.length - NAMES_SHOWN)} more`)] : [])),
  ], { text: "Acknowledge", run: () => acknowledge(query, shown) });
}

/**
 * Returns the address of the ungrouped list of a group's incidents. The list has no filter for alert names, so it searches for the name.
 * @param {URLSearchParams} asked
 * @param {string} by
 * @param {string} name
 */
function groupAddress(asked, by, name) {
  const search = Array.from(`${asked.get("q") || ""} ${name}`.trim()).slice(0, SEARCH_LENGTH).join("");
  return listAddress(asked, { group_by: "", ...(by === "title" ? { q: search } : by === "team" ? { team: name, subteams: "" } : { site: name }) });
}

/**
 * @param {URLSearchParams} asked
 * @param {Record<string, string>} query The query that `grouping` was loaded with.
 * @param {Grouping} grouping
 * @param {import("./incident_table.js").Run} run
 * @returns {HTMLElement[]}
 */
export function groupTable(asked, query, { groups, groups_total: total }, run) {
  const by = query.group_by || "", kind = GROUPINGS.get(by) || by, largest = Math.max(...groups.map(g => g.incidents));
  /** @type {(g: Group) => string} */
  const label = g => g.name || `No ${kind.toLowerCase()}`;
  /** @type {(g: Group) => HTMLElement} */
  const bar = g => element("div", { class: "group-bar" }, ...[g.unacknowledged, g.incidents - g.unacknowledged].map(n => {
    const part = element("span", {});
    part.style.width = `${100 * n / largest}%`;
    return part;
  }));
  /** @type {(g: Group) => HTMLElement} */
  const ackButton = g => button("Acknowledge", async () => {
    let open = () => {};
    await run(async () => { open = await acknowledgeDialog({ ...query, group: g.name }, label(g)); });
    open(); // The button has the focus again by now, so the dialog can return it there.
  }, { attributes: { id: `ack-group-${encodeURIComponent(g.name)}`, "aria-label": `Acknowledge ${incidentCount(g.unacknowledged)} in ${label(g)}` } });
  const result = table(`Incidents by ${kind.toLowerCase()}`, [
    { name: kind, kind: "primary at-name", cell: g => g.name ? element("a", { class: "name", href: groupAddress(asked, by, g.name) }, g.name) : label(g) },
    { name: "Incidents", kind: "bare at-size", cell: g => [incidentCount(g.incidents), bar(g)] },
    { name: "Status", kind: "bare at-status", cell: g => g.unacknowledged ? badge(needResponse(g.unacknowledged), "critical", "warning") : "" },
    { name: element("span", { class: "unseen" }, "Action"), kind: "at-action", cell: g => g.unacknowledged ? ackButton(g) : "" },
  ], groups, g => ({ "data-key": `group ${g.name}`, class: g.unacknowledged ? "needs-ack" : "" }));
  result.classList.add("incident-groups");
  return [result, element("p", { id: "pager", class: "soft" },
    total > groups.length ? `Showing ${groups.length} of ${formatCount(total)} groups. Use the filters to find the others. ` : "",
    by === "site" ? "An incident counts for each site that it affects." : "")];
}

/** @param {number} n */
export function needResponse(n) {
  return `${formatCount(n)} ${n === 1 ? "needs" : "need"} a response`;
}
