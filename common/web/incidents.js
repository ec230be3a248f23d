/* The incident list. Unacknowledged incidents come first, sorted by severity. */
import { fullTitle, outcome } from "./incident.js";
import { callApi, count, element } from "./page.js";
import { edge } from "./tier.js";
import { age, timeDistance } from "./times.js";

/** @typedef {import("./incident.js").Incident} Incident */

const MAX_INCIDENTS = 200; // Maximum number of incidents to request.
const SEVERITY_ORDER = ["critical", "error", "warning", "info"]; // Other severities sort last.

/**
 * Returns a short status for the list, such as who acknowledged the incident or when the next page is due.
 * @param {Incident} i
 * @returns {string}
 */
function statusText(i) {
  if (i.state === "resolved") return i.resolved_at ? `Resolved ${timeDistance(i.resolved_at)} ago` : "Resolved";
  if (i.inhibited_by) return `Not paging (inhibited by ${i.inhibited_by.map(source => source.title).join(", ")})`;
  if (i.suppressed) return `Not paging (${i.suppressed})`;
  if (i.deferred && i.next_step_at) return `Waiting for support hours · Next page in ${timeDistance(i.next_step_at)}`;
  const next = i.next_step_at ? `Next page in ${timeDistance(i.next_step_at)}` : i.terminal ? `Not escalating: ${i.terminal}` : "";
  if (i.snoozed_until && !i.new_alerts) return `Snoozed${i.snoozed_by ? ` by ${i.snoozed_by}` : ""} · Paging resumes in ${timeDistance(i.snoozed_until)}`;
  if (i.acked_by) return `Acknowledged by ${i.acked_by}${i.new_alerts ? ` · ${count(i.new_alerts, "new alert")}${next && ` · ${next}`}` : ""}`;
  return next || "Unacknowledged";
}

/** @param {Incident} i */
function needsAck(i) {
  return !i.suppressed && (i.state === "triggered" || (i.state === "acknowledged" && !!i.new_alerts));
}

/**
 * Fetches the open incidents for the sites and teams views. Returns a function that renders a link with the number of
 * matching incidents and how many of them are unacknowledged.
 * @returns {Promise<(of: (i: Incident) => boolean, address: string) => HTMLElement[]>}
 */
export async function loadOpenCounts() {
  /** @type {{incidents: Incident[], matching: number}} */
  const { incidents: all, matching } = await callApi(`api/v1/incidents?state=open&limit=${MAX_INCIDENTS}`);
  return (of, address) => {
    const own = all.filter(of), left = own.filter(needsAck).length, more = matching > all.length;
    if (!own.length && !more) return [];
    const total = own.length ? `${more ? "At least " : ""}${count(own.length, "open incident")}` : "View incidents";
    const unacknowledged = left ? `, ${left} unacknowledged` : "";
    return [element("a", { href: `#/incidents?${address}`, class: left ? "triggered" : "" }, total + unacknowledged)];
  };
}

/**
 * @param {Incident} i
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {HTMLElement}
 */
function row(i, act) {
  const item = element("li", { class: `item ${i.state === "resolved" ? "" : i.severity}`, "data-key": i.id },
    element("div", {}, element("a", { class: "name", href: `#/incidents/${i.id}` }, fullTitle(i)), " ", element("span", { class: "badge" }, i.severity)),
    element("div", { class: "who" }, element("strong", {}, i.affected_sites.join(", ")), ` · ${i.team}`),
    element("div", { class: needsAck(i) ? "who" : "who soft" }, statusText(i)),
    age(i.opened_at));
  if (!needsAck(i)) return item;
  const button = element("button", { type: "button", "aria-label": `Acknowledge ${fullTitle(i)}` }, "Acknowledge");
  button.addEventListener("click", () => act(async () => {
    const { text, bad } = outcome("ack", await callApi(`api/v1/incidents/${encodeURIComponent(i.id)}/ack`, { comment: "" }));
    if (bad) throw new Error(text);
  }));
  item.append(button);
  return item;
}

/**
 * @param {string} name
 * @param {Incident[]} some
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {HTMLElement[]}
 */
function section(name, some, act) {
  if (!some.length) return [];
  return [element("h2", { "data-key": `${name} head` }, `${name} (${some.length})`),
    element("ul", { class: "plain list incidents", "data-key": name }, ...some.map(i => row(i, act)))];
}

/**
 * @param {URLSearchParams} address May contain team, site and state.
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {Promise<HTMLElement[]>}
 */
export async function incidents(address, act) {
  const params = new URLSearchParams({ state: "open", limit: String(MAX_INCIDENTS), ...Object.fromEntries(address) });
  /** @type {{incidents: Incident[], matching: number, standby?: boolean, idle?: string}} */
  const found = await callApi(`api/v1/incidents?${params}`);
  document.title = "Incidents";
  if (edge && !found.standby) return [element("h1", {}, "Incidents"),
    element("p", { class: "card empty" }, "This site is not on standby. An edge lists incidents only while its site is on standby."),
    element("p", { class: "soft" }, `Reason: ${found.idle}.`)];
  const filterText = [...address].filter(([name]) => name !== "state").map(([name, value]) => ` · ${name}: ${value}`).join("");
  const state = params.get("state") || "open", some = found.incidents.map((i, n) => ({ i, n, rank: (SEVERITY_ORDER.indexOf(i.severity) + 5) % 5 }))
    .sort((a, b) => a.rank - b.rank || a.n - b.n).map(({ i }) => i);
  const open = some.filter(needsAck), silenced = some.filter(i => !needsAck(i) && i.suppressed), acknowledged = some.filter(i => !needsAck(i) && !i.suppressed);
  const head = `${found.matching || "No"} ${state} ${found.matching === 1 ? "incident" : "incidents"}${filterText}`;
  const resolvedParams = new URLSearchParams({ ...Object.fromEntries(address), state: "resolved" }), left = found.matching - some.length;
  document.title = `${open.length ? `● ${open.length} · ` : ""}Incidents`;
  return [
    element("h1", { "data-news": `${head}, ${open.length} unacknowledged` }, head),
    ...(found.standby ? [element("p", { id: "standby", class: "wrong", role: "status" },
      "This site is on standby. It cannot reach a global node, so its edges are paging on their own. Only this site's incidents are listed.")] : []),
    ...(some.length ? [] : [element("p", { class: "card empty" }, state === "open" ? "Incidents appear here when critical alerts fire." : "No incidents match the filter.")]),
    ...section("Triggered", open, act), ...section(state === "resolved" ? "Resolved" : "Acknowledged", acknowledged, act), ...section("Suppressed", silenced, act),
    element("p", {}, ...(left > 0 ? [`${count(left, "more incident")} not shown. To narrow the list, open it from the Teams or Sites view. `] : []),
      ...(state === "open" && !edge ? [element("a", { href: `#/incidents?${resolvedParams}` }, "Show resolved incidents")] : [])),
  ];
}
