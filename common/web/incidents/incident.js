/* The view of one incident: its header, status and actions, followed by its escalation path, alerts and timeline. */
import { icon } from "../lib/icons.js";
import { actionForm, expireOutcome, isOutcomePending, outcomeMessage } from "./incident_actions.js";
import { escalationPath, failedPages } from "./incident_path.js";
import { causeNotice, relatedPanels, updatePanel } from "./incident_related.js";
import { timeline } from "./incident_timeline.js";
import { members, summaryBelow } from "./members.js";
import { displayName } from "../lib/names.js";
import { outageNotice } from "./outage_notice.js";
import { callApi, count, element, link } from "../lib/page.js";
import { limitedPager } from "../lib/paging_text.js";
import { topAlerts } from "../status/sharing.js";
import { home } from "../frame/link_prefix.js";
import { edge } from "../tier.js";
import { timeDistance, when } from "../lib/times.js";
import { badge, heading, panel, person, refreshView, severityBadge, stateBadge } from "../lib/ui.js";

export { outcome } from "./incident_actions.js";

/**
 * @typedef {{site: string, node: string, state: string, suppressed: string, starts_at: string, duplicate?: boolean, holds_open?: boolean,
 *   inhibited?: boolean, subject?: string, labels: Record<string, string>, annotations: Record<string, string>}} Member
 * @typedef {{at: string, what: string, who?: string, user?: string, text?: string}} Entry
 * @typedef {{id: string, title: string, team: string, rule: string}} Related
 * @typedef {{id: string, state: string, title: string, detail?: string, severity: string, urgency?: string, deferred?: boolean,
 *   team: string, affected_sites: string[], display_detail?: string, subject?: string,
 *   first_alert?: {summary: string, description: string}, runbook_urls?: string[], graph_url?: string,
 *   opened_at: string, resolved_at?: string, acked_by?: string, new_alerts?: number, next_step_at?: string, next?: string[], escalates_to?: string,
 *   ack_ends_at?: string, after_ack?: string[], snoozed_until?: string, snoozed_by?: string, created_by?: string, description?: string,
 *   suppressed?: string, terminal?: string, members: Member[], members_left_out: number, alerts_left_out?: number, timeline?: Entry[],
 *   attached_to?: string, cause_title?: string, release_at?: string, related_incidents?: number, attached_incidents?: number,
 *   open_causes?: number, update?: import("./open_outages.js").Update,
 *   inhibited_by?: Related[], inhibits?: Related[], inhibits_left_out?: number,
 *   notified?: Record<string, boolean>, you?: string, by_link?: boolean, viewed?: string, called?: boolean, may_return?: boolean,
 *   pages?: {target: string, reason: string, accepted: boolean, refused: boolean, due_at?: string}[],
 *   standby?: boolean, escalation?: import("./incident_path.js").Escalation, denied?: Record<string, string>, alarm_labels?: Record<string, string>,
 *   timeline_left_out?: number, given_to?: string, paged_by?: string, alarm_summary?: string, alerts?: number,
 *   silence_matchers?: import("../lib/matchers.js").Matcher[],
 *   unreachable?: import("./outage_notice.js").Unreachable, cut_off?: string[], unreachable_node?: string,
 *   responders?: {whom: string, name: string, by: string, waits: boolean}[]}} Incident
 */

/** Explanations for incidents about tocsin itself, which have no alert to describe them. */
const SYSTEM_EXPLANATIONS = /** @type {Record<string, string>} */ ({
  TocsinSiteSilent: "Check the site's edges and network. The edges may page on standby.",
  TocsinNodeSilent: "This global node is unreachable. The other global nodes continue paging. Check the node and its network, and restart it if necessary.",
  TocsinNobodyOnCall: "No one is on call for this team during part of that day. Add an override or change the schedule.",
  TocsinContactUnreachable: "This phone replied STOP, so it receives no pages by text message. Ask its owner to reply START.",
  TocsinTableFull: "A table on this global node is full, so the node is rejecting alert updates. The edges queue them until the node accepts them again.",
  TocsinClockWrong: "The clock of an edge or global node is off by 5 minutes or more. Check its time synchronization.",
  TocsinCertificateExpiring: "A certificate or revocation list on this global node expires soon. Renew it, or the edges will be unable to connect to the node.",
});

/**
 * Returns the title together with the label values that distinguish the incident, such as "DiskFull (db)".
 * @param {Incident} i
 * @returns {string}
 */
export function fullTitle(i) {
  const detail = i.display_detail ?? i.detail;
  return `${i.title || "(no title)"}${detail ? ` (${detail})` : ""}`;
}

/**
 * Returns the incident's summary text, taken from the first alert that has a summary or description. An incident about
 * tocsin itself gets its text from SYSTEM_EXPLANATIONS, or else from its alarm.
 * @param {Incident} i
 * @returns {string}
 */
function summary(i) {
  if (i.created_by) return `Created by ${displayName(i.created_by)}${i.description ? `: ${i.description}` : "."}`;
  const name = i.title.split(" ")[0] || "";
  // The alarm's summary names the site's newest warning.
  if (!i.members.length && name === "TocsinSiteSilent") return `${i.alarm_summary || "This site is unreachable."}\n${SYSTEM_EXPLANATIONS[name]}`;
  if (!i.members.length && Object.hasOwn(SYSTEM_EXPLANATIONS, name)) return SYSTEM_EXPLANATIONS[name] || "";
  return i.first_alert ? summaryBelow(i.title, i.first_alert) || i.first_alert.description : i.alarm_summary ?? "";
}

/**
 * Renders links for investigating a site that has stopped reporting.
 * @param {Incident} i
 * @returns {HTMLElement[]}
 */
function siteLinks(i) {
  const site = !i.members.length && i.title.startsWith("TocsinSiteSilent ") ? i.affected_sites[0] : undefined;
  if (!site) return [];
  return [element("p", {}, element("a", { href: `#/sites/${encodeURIComponent(site)}` }, `Site ${site}`), " · ",
    element("a", { href: `#/incidents?site=${encodeURIComponent(site)}` }, `Open incidents in ${site}`))];
}

const MAX_RELATED = 20; // Maximum number of inhibiting or inhibited incidents that the view links to.

/**
 * Lists the incidents that inhibit this incident, or that it inhibits.
 * @param {string} title
 * @param {Related[] | undefined} related
 * @param {number} leftOut Number of further incidents that the API did not return.
 * @returns {HTMLElement[]}
 */
function inhibitionPanel(title, related, leftOut = 0) {
  if (!related) return [];
  const shown = related.slice(0, MAX_RELATED), total = related.length + leftOut;
  return [panel(`${title} ${count(total, "incident")}`, [element("ul", { class: "plain list" },
    ...shown.map(r => element("li", { class: "item" }, element("a", { class: "name", href: `#/incidents/${encodeURIComponent(r.id)}` }, r.title || "(no title)"),
      element("div", { class: "labels" }, `Team ${r.team} · rule ${r.rule}`))),
    ...(total > shown.length ? [element("li", { class: "item soft" }, `${total - shown.length} more not shown`)] : []))])];
}

/**
 * Says whether an acknowledgement without a timeout has stopped the pages.
 * @param {Incident} i
 * @returns {string}
 */
function afterAckText(i) {
  if (limitedPager(i)) return `${limitedPager(i)} will page no one else.`;
  if (i.cut_off) return `Waiting for confirmation from ${i.cut_off.join(", ")}.`;
  if (i.unreachable_node) return `Global node ${i.unreachable_node} is unreachable, and may keep paging if it is still running.`;
  return isOutcomePending() ? "" : "No one else will be paged.";
}

/**
 * Describes the incident's status and what happens next.
 * @param {Incident} i
 * @returns {string}
 */
function statusText(i) {
  if (i.state === "resolved") return i.resolved_at ? `Resolved ${timeDistance(i.resolved_at)} ago.` : "Resolved.";
  if (i.standby === false)
    return `This site has left standby. ${i.by_link ? "The edge forwards your response to the global tier." : "Open the incident at a global node."}`;
  if (i.suppressed) return `${limitedPager(i) ? `${limitedPager(i)} is paging no one` : "No one is being paged"} because this incident is ${i.suppressed}.`;
  const step = i.escalation?.steps[0], ackEnds = i.ack_ends_at || step?.at;
  const next = (step ? [...new Set(step.pages.map(p => p.user ? displayName(p.user) : p.receiver))] : i.next || []).join(", ") || "the next step";
  if (i.called) return "You have been asked to respond. You will be paged until you acknowledge.";
  const called = (i.responders || []).filter(r => r.waits).map(r => r.whom === "user" ? displayName(r.name) : r.name).join(", ");
  const timeout = i.snoozed_until ? `Paging resumes in ${timeDistance(i.snoozed_until)}${i.attached_to ? " at the latest" : ""}.`
    : ackEnds ? `The acknowledgement times out in ${timeDistance(ackEnds)}.` : afterAckText(i);
  if (i.state === "acknowledged" && !i.new_alerts) return `Acknowledged by ${displayName(i.acked_by || "")}. ${called ? `Waiting for a response from ${called}.` : timeout}`;
  const again = i.new_alerts ? `${count(i.new_alerts, "new alert")} since the acknowledgement. ` : "";
  if (i.deferred && i.next_step_at) return `${again}Waiting for support hours. Pages ${next} in ${timeDistance(i.next_step_at)} unless acknowledged.`;
  if (!i.next_step_at) return again + (i.terminal ? `Not escalating: ${i.terminal}.` : "");
  // The global tier postpones a step until an unreachable site has been silent for silent_after.
  return `${again}Escalates to ${next} in ${timeDistance(i.next_step_at)}${i.unreachable ? " or later," : ""} unless acknowledged.`;
}

/**
 * Returns a link that is named after its host and path.
 * @param {string} url
 */
function shortLink(url) {
  const name = url.replace(/^https?:\/\/|\?.*/g, "");
  return link(url, name.length > 44 ? `${name.slice(0, 20)}…${name.slice(-20)}` : name);
}

/**
 * @param {Incident} i
 * @returns {HTMLElement}
 */
function header(i) {
  const text = summary(i), links = (i.runbook_urls || []).map(shortLink), open = i.state !== "resolved";
  /** @type {(name: string, ...value: (Node | string)[]) => HTMLElement} */
  const fact = (name, ...value) => element("div", {}, element("dt", {}, name), element("dd", {}, ...value));
  return element("div", { class: "incident-head" },
    heading(fullTitle(i), { ...(i.by_link ? {} : { parent: ["Incidents", "#/incidents"] }), news: `${i.title}: ${i.state}${i.state === "acknowledged" && i.acked_by ? ` by ${displayName(i.acked_by)}` : ""}` }),
    element("div", { class: "line", id: "badges" }, stateBadge(i.state), severityBadge(i.severity),
      ...(open && i.snoozed_until ? [stateBadge("snoozed")] : []), ...(i.suppressed ? [stateBadge(i.suppressed)] : []),
      ...(i.urgency ? [badge(`${i.urgency} urgency`, "neutral")] : [])),
    ...(i.subject ? [element("p", { class: "subject" }, i.subject)] : []),
    ...(text ? [element("p", { class: "text lead" }, text)] : []),
    element("dl", { class: "incident-facts" },
      ...(i.team ? [fact("Team", edge || i.by_link ? i.team : element("a", { href: `#/teams/${encodeURIComponent(i.team)}` }, i.team))] : []),
      fact(i.affected_sites.length > 1 ? "Sites" : "Site", i.affected_sites.join(", ") || "none"),
      fact("Triggered", when(i.opened_at), ` · ${timeDistance(i.opened_at)} ago`),
      ...(i.given_to ? [fact("Assigned to", person(i.given_to))] : []),
      ...(links.length ? [fact(links.length > 1 ? "Runbooks" : "Runbook", ...links.flatMap((a, n) => [n ? ", " : "", a]))] : []),
      ...(i.graph_url ? [fact("Graph", shortLink(i.graph_url))] : [])),
    ...(i.by_link ? [] : siteLinks(i)));
}

/**
 * Renders what happens next and what the user can do about it.
 * @param {Incident} i
 * @param {import("./incident_actions.js").RunAction} runAction
 * @returns {HTMLElement}
 */
function response(i, runAction) {
  const you = i.by_link ? [`You are responding as ${i.you}, using the link from your page. `, element("a", { href: `${home}#/incidents` }, "Log in"), " for full access."]
    : [i.you ? `You are responding as ${i.you}.` : "", edge ? " During standby, an edge cannot resolve, escalate or reassign an incident." : ""];
  // The notices must not push the Acknowledge button off the first screen of a phone.
  const notices = [...outageNotice(i), ...causeNotice(i)];
  const actions = i.state === "triggered" ? [actionForm(i, runAction), ...notices] : [...notices, actionForm(i, runAction)];
  return element("div", { class: "card incident-response", id: "response", "data-state": i.suppressed ? "suppressed" : i.state },
    element("p", { id: "status" }, statusText(i)), ...outcomeMessage(), ...actions, element("small", { id: "responding" }, ...you));
}

/**
 * Changes the recipient of a standby page to the form of other pages, such as "ann/sms". An edge reports the user in a
 * field, and a global node at the end of the text.
 * @param {Entry} e
 */
function nameStandbyUser(e) {
  const [, text, user = e.user] = (["paged", "page unconfirmed"].includes(e.what) && /^(standby, .*), for user (.+)$/.exec(e.text || "")) || [];
  if (text) e.text = text;
  if (user) e.who = `${user}/${e.who}`;
}

const RELATED_MAX_AGE_MS = 9000;
/** @type {{id: string, at: number, list?: HTMLElement | undefined}} */
let related = { id: "", at: 0 };

/**
 * Returns the panel with the local alerts for the incident's hosts. They are loaded in the background, because a response must not
 * wait for them.
 * @param {Incident} i
 */
function hostAlerts(i) {
  if (edge || i.by_link || i.state === "resolved" || !i.affected_sites.length) return [];
  if (related.id !== i.id) related = { id: i.id, at: -Infinity };
  const mine = related;
  if (performance.now() - mine.at > RELATED_MAX_AGE_MS) {
    mine.at = performance.now();
    topAlerts({ hosts_of: i.id, forwarded: "false" }, { hosts_of: i.id, kind: "local" }).then(list => {
      const isNew = list && !mine.list;
      mine.list = list;
      if (isNew) refreshView();
    }, () => {});
  }
  return mine.list ? [panel("Local alerts on the same hosts", [mine.list.cloneNode(true)])] : [];
}

/**
 * Loads an incident and renders its view.
 * @param {string} id
 * @param {import("./incident_actions.js").RunAction} runAction
 * @returns {Promise<Node[]>}
 */
export async function incident(id, runAction) {
  const body = await callApi(`api/v1/incidents/${encodeURIComponent(id)}`);
  /** @type {Incident} */
  const i = { ...body.incident, ...body, id }; // An edge nests most fields under `incident`.
  const related = await relatedPanels({ ...i, id: body.id });
  i.timeline?.forEach(nameStandbyUser);
  expireOutcome(i);
  const failed = i.state === "resolved" ? [] : failedPages(i);
  const history = edge || i.by_link ? [] : [element("a", { href: `#/history?incident=${encodeURIComponent(body.id)}` }, "View history")];
  document.title = `${i.state === "triggered" ? "● " : ""}${fullTitle(i)}`;
  // The update must not push the Acknowledge button off the first screen of a phone.
  const update = updatePanel({ ...i, id: body.id }), needsResponse = i.state === "triggered" || i.new_alerts || i.called;
  return [header(i), ...(needsResponse ? [response(i, runAction), ...update] : [...update, response(i, runAction)]),
    ...(failed.length ? [element("div", { class: "banner critical", id: "failed-pages" }, icon("warning"), element("strong", {}, "Failed pages"), ...failed)] : []),
    element("div", { class: "incident-columns", id: "columns" },
      element("div", {}, ...inhibitionPanel("Inhibited by", i.inhibited_by),
        ...members(i.members.filter(m => !m.duplicate), i.alerts_left_out ?? i.members_left_out), ...inhibitionPanel("Inhibits", i.inhibits, i.inhibits_left_out),
        ...related, ...hostAlerts(i)),
      element("div", { class: "incident-side" }, panel("Escalation path", [escalationPath(i)])),
      element("div", {}, ...(i.timeline?.length ? [panel("Timeline", [timeline(i.timeline, i.timeline_left_out)], ...history)] : [])))];
}
