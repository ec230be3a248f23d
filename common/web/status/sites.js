/* The sites, with their health, incidents, alerts, silences and edges. A few sites get a card each, and many sites get a table. */
import { loadOpenCounts, openCountLinks } from "../incidents/open_counts.js";
import { outageList, outagePanel } from "../incidents/open_outages.js";
import * as matchers from "../lib/matchers.js";
import { ApiError, callApi, count, element } from "../lib/page.js";
import { scope } from "../silences/silence_preview.js";
import { SEVERITIES, allSites, elapsed, nodeLink, severityTone, sharingState, topAlerts } from "./sharing.js";
import { timeDistance, when } from "../lib/times.js";
import { badge, button, dialog, emptyState, facts, field, heading, padded, panel, personLink, table } from "../lib/ui.js";

/**
 * A site without edges has no `state`, `reachable` or `duty_holder`.
 * @typedef {{node: string, group: string, live: boolean, reachable: boolean, last_seen_ms_ago: number, cursor: number, high: number, firing: number,
 *   url?: string, sharing?: string}} Edge
 * @typedef {{site: string, state?: string, reachable?: boolean, duty_holder?: string, unreachable_since?: string, hubs?: {site: string, reachable: boolean}[],
 *   last_standby_page_at?: string, streams: Edge[], alerts?: Record<string, number>, local?: import("./sharing.js").Sharing,
 *   worst_alerts?: {alertname: string, severity: string}[], roster?: {user: string, schedule?: string}[]}} Site
 * @typedef {{node: string, globals: {name: string, url: string}[], denied: {retire?: string}, sites: Site[], sites_without_edges: Omit<Site, "streams">[],
 *   outages: import("../incidents/open_outages.js").Outage[]}} SiteList
 * @typedef {{state: string, matchers: string, comment: string, starts_at: string, ends_at: string, teams?: string[]}} Maintenance
 * @typedef {{list: SiteList, silences: Maintenance[], counts: import("../incidents/open_counts.js").OpenCounts}} Overview
 */

const MAX_CARDS = 6, MAX_CARDS_ABOVE_TABLE = 3, MAX_NAMES_ON_CARD = 3, MAX_LINKED = 8;
const WITHOUT_EDGES = "This site has no edges, so only a heartbeat monitor at its hub can detect its loss.";
const UNSUPPRESSED = { silenced: "false", inhibited: "false", muted: "false" };

/**
 * Returns the edges of a site. An edge that has started with a new database has several entries, of which the latest counts.
 * @param {Site} s
 */
function edgesOf(s) {
  const age = (/** @type {Edge} */ e) => e.last_seen_ms_ago < 0 ? Infinity : e.last_seen_ms_ago;
  return s.streams.filter(e => !s.streams.some((other, n) => other.node === e.node && other.group === e.group
    && (age(other) < age(e) || (age(other) === age(e) && n < s.streams.indexOf(e)))));
}

/**
 * Returns whether the site has edges, and no global node is in contact with them.
 * @param {Site} s
 */
function isUnreachable(s) {
  return !!s.state && !s.reachable;
}

/** @param {Site} s */
function lostHubs({ hubs = [] }) {
  return hubs.filter(hub => !hub.reachable).map(hub => hub.site);
}

/** @param {Edge} e */
function isLost(e) {
  return !e.reachable;
}

/**
 * Returns the badge for a site or an edge that is out of contact.
 * @param {Edge[]} edges
 */
function lostBadge(edges) {
  if (!edges.some(e => e.live)) return badge("Unreachable", "critical", "warning");
  const ages = edges.map(e => e.last_seen_ms_ago).filter(ms => ms >= 0);
  return badge(ages.length ? `No contact for ${elapsed(Math.min(...ages))}` : "No contact yet", "warning", "warning");
}

/**
 * Returns 0 for an unreachable site, 1 for a site with an unreachable edge or hub, and 2 for any other site.
 * @param {Site} s
 */
function health(s) {
  return isUnreachable(s) ? 0 : edgesOf(s).some(isLost) || lostHubs(s).length ? 1 : 2;
}

/**
 * Sorts the sites with the worst first, and then by name.
 * @param {Site[]} all
 * @param {Overview["counts"]} [counts]
 */
export function worstFirst(all, counts) {
  const ranked = all.map(s => {
    const open = counts?.of("site", s.site), [critical, page, error, warning] = SEVERITIES.map(name => s.alerts?.[name]);
    return { s, keys: [isUnreachable(s), open?.triggered, open?.acknowledged, health(s) === 1, critical, page, error, s.local?.state !== "current", warning] };
  });
  return ranked.sort((a, b) => a.keys.map((key, n) => Number(b.keys[n] || 0) - Number(key || 0)).find(d => d) || a.s.site.localeCompare(b.s.site)).map(({ s }) => s);
}

/** @param {Site} s */
export function healthBadge(s) {
  if (health(s) === 0) return lostBadge(s.streams);
  if (s.state === "silent") return badge("Reachable from another node", "warning", "warning");
  if (lostHubs(s).length) return badge(`Hub ${lostHubs(s).join(", ")} unreachable`, "warning", "warning");
  if (!s.state) return badge(`Via ${s.hubs?.map(hub => hub.site).join(", ")}`, "neutral");
  return health(s) === 1 ? badge(`${count(edgesOf(s).filter(isLost).length, "edge")} unreachable`, "warning", "warning") : badge("Reachable", "fine", "check");
}

/** @param {Site[]} all */
export function healthSummary(all) {
  const unreachable = all.filter(isUnreachable).length, others = all.filter(s => !s.state).length;
  if (others) return `${count(all.length, "site")} (${others} without edges)${unreachable ? `, ${unreachable} unreachable` : ""}`;
  return unreachable ? `${unreachable} of ${count(all.length, "site")} unreachable` : count(all.length, "site");
}

/** @param {Edge} e */
function edgeLink(e) {
  return nodeLink(e.url, "alerts", e.group === "main" ? e.node : `${e.group}/${e.node}`);
}

/**
 * @param {Edge} e
 * @param {Site} s
 */
function edgeLine(e, s) {
  const seen = e.last_seen_ms_ago < 0 ? "not seen yet" : `last seen ${elapsed(e.last_seen_ms_ago)} ago`;
  const details = [seen, (e.live || e.firing) && count(e.firing, "forwarded alert"), e.high > e.cursor && `${count(e.high - e.cursor, "alert update")} pending`,
    e.sharing === "off" && s.local?.state !== "off" && "shares no local alerts"];
  return element("li", { class: "item spread" },
    element("span", {}, element("span", { class: "soft" }, "Edge "), element("strong", {}, edgeLink(e)), " ", isLost(e) ? lostBadge([e]) : ""),
    element("small", {}, details.filter(text => text).join(" · ")));
}

/**
 * A global node learns about standby only after the site reconnects, so it cannot say whether an unreachable site is on standby.
 * @param {Site} s
 */
function standby(s) {
  if (isUnreachable(s)) return ["Unknown. If standby is configured, the site's edges page on their own."];
  const state = s.duty_holder ? "Not on standby" : "Possible until a global node has paging duty";
  return s.last_standby_page_at ? [state, element("div", { class: "soft" }, "Last page on standby: ", when(s.last_standby_page_at))] : [state];
}

/**
 * @param {Maintenance} m
 * @returns {[string, ...(Node | string)[]]}
 */
function maintenance(m) {
  return ["Maintenance", badge(m.state === "pending" ? `Starts in ${timeDistance(m.starts_at)}` : "In progress", "info", "clock"),
    element("div", {}, when(m.starts_at), " to ", when(m.ends_at)), element("div", { class: "soft" }, `${m.comment}${m.teams ? ` · ${scope(m.teams)}` : ""}`)];
}

/**
 * @param {SiteList} list
 * @param {string} view
 */
function otherNodes({ node, globals }, view) {
  return globals.filter(g => g.name !== node).flatMap((g, n) => [n ? ", " : "", nodeLink(g.url, view, g.name)]);
}

/**
 * @param {string} site
 * @param {SiteList} list
 */
function confirmRetire(site, list) {
  const name = /** @type {HTMLInputElement} */ (element("input", { id: "confirm-site", autocomplete: "off", autocapitalize: "off" }));
  const others = otherNodes(list, "sites"), { node } = list;
  dialog(`Retire ${site}?`, [
    element("p", {}, `Retire a site only if it has been shut down permanently. Node ${node} will remove ${site} and resolve all of its alerts.`),
    others.length ? element("p", {}, "Afterward, retire the site on the other global nodes too (", ...others, "), or run ",
      element("code", {}, `tocsinctl sites retire ${site}`), " to retire it on all of them.") : "",
    field(`Type ${site} to confirm`, name),
  ], { text: "Retire site", run: async () => {
    if (name.value.trim() !== site) throw new Error(`The name does not match. Type ${site} to retire the site.`);
    await callApi(`api/v1/sites/${encodeURIComponent(site)}`, undefined, "DELETE");
  } });
  name.focus();
}

/** @param {Site} s */
function alertCounts({ site, alerts = {}, local }) {
  const links = Object.entries(alerts).filter(([, n]) => n).map(([name, n]) => {
    const severity = SEVERITIES.includes(name) ? [`severity=~"(?i)${name}"`] : name === "other" ? [`severity!~"(?i)${SEVERITIES.join("|")}"`] : [];
    const states = name === "suppressed" ? "active=false" : new URLSearchParams(UNSUPPRESSED);
    return element("a", { href: `#/alerts?${matchers.filter([`site="${site}"`, ...severity])}&${states}` },
      badge(`${n.toLocaleString("en-US")} ${name}`, severityTone(name)));
  });
  return links.length ? element("span", { class: "alert-counts" }, ...links) : local?.state === "current" ? "No alerts" : "No known alerts";
}

/** @param {Site} s */
function worstAlerts({ site, worst_alerts: worst = [] }) {
  return worst.map(({ alertname, severity }) =>
    element("a", { class: `chip worst ${severityTone(severity)}`, href: `#/alerts?${matchers.filter(matchers.of({ site, alertname }))}`, title: severity },
      alertname || "(no name)"));
}

/**
 * @param {Site} s
 * @param {string} [kind] Classes of the link.
 */
function alertsLink({ site }, kind = "") {
  return element("a", { class: kind, href: `#/alerts?${matchers.filter(matchers.of({ site }))}`, "aria-label": `View alerts of ${site}` }, "View alerts");
}

/**
 * Counts the site's local silences, and the global silences that name it.
 * @param {Site} s
 * @param {Maintenance[]} silences
 */
function silenceCounts({ site, local }, silences) {
  const own = `site="${site}"`, global = silences.filter(m => m.state !== "expired" && m.matchers.includes(own) && matchers.split(m.matchers).includes(own)).length;
  const text = [local?.silences ? `${local.silences} local` : local?.silences_off && "Local not shared", global && `${global} global`].filter(part => part).join(", ");
  return text && element("a", { href: `#/silences?site=${site}` }, text);
}

/** @param {string[]} names */
function siteLinks(names) {
  return [...names.slice(0, MAX_LINKED).flatMap((name, n) => [n ? ", " : "", element("a", { href: `#/sites/${name}` }, name)]),
    names.length > MAX_LINKED ? ` and ${names.length - MAX_LINKED} more` : ""];
}

/**
 * @param {Site} s
 * @param {Overview} overview
 * @param {boolean} brief
 */
function siteFacts(s, { list, silences, counts }, brief) {
  const peers = s.local?.state === "no_data" ? otherNodes(list, `sites/${s.site}`) : [];
  /** @type {[string, ...(Node | string)[]][]} */
  const rows = s.unreachable_since && isUnreachable(s) ? [["Since", when(s.unreachable_since)]] : [];
  const served = allSites(list).filter(other => other.hubs?.some(hub => hub.site === s.site)).map(other => other.site).sort();
  if (s.hubs) rows.push([s.state ? "Also via hub" : "Hub", ...siteLinks(s.hubs.map(hub => hub.site))]);
  if (served.length) rows.push(["Hub for", ...siteLinks(served)]);
  if (s.roster?.length) rows.push(["Roster", ...s.roster.map(r => element("div", {}, personLink(r.user), " ", element("small", {}, r.schedule || "")))]);
  rows.push(["Incidents", openCountLinks(counts, "site", s.site) || "None active"], ["Alerts", alertCounts(s)],
    ["Silences", silenceCounts(s, silences) || "None known"]);
  if (!brief || s.local?.state !== "current")
    rows.push(["Local alerts", ...sharingState(s), peers.length ? element("div", {}, "Another node may have them: ", ...peers) : ""]);
  if (!brief && s.state) rows.push(["Paging duty", s.duty_holder || "No global node"], ["Standby", ...standby(s)]);
  return facts([...rows, ...silences.filter(m => m.state !== "expired" && m.matchers === `{site="${s.site}"}`).map(maintenance)]);
}

/**
 * @param {Site} s
 * @param {Overview} overview
 * @param {boolean} alone True if the view shows only this site.
 */
async function sitePanel(s, overview, alone) {
  const filter = `site="${s.site}"`, { list } = overview;
  // The card of a healthy site leaves paging duty, standby and the edges to the site's own view.
  const brief = !alone && health(s) === 2 && (!s.state || s.state === "live" && !!s.duty_holder);
  const isCutOff = s.state ? isUnreachable(s) : lostHubs(s).length === s.hubs?.length;
  const view = { filter, ...(brief ? UNSUPPRESSED : {}) };
  const alerts = await topAlerts({ ...view, newest_first: String(isCutOff) }, view, alone ? undefined : MAX_NAMES_ON_CARD).catch(() => undefined);
  return panel(s.site, [
    ...outageList(list.outages.filter(o => o.sites.includes(s.site))),
    padded(siteFacts(s, overview, brief)),
    ...(alerts ? [element("h3", {}, isCutOff ? "Last known alerts, newest first" : "Most severe alerts"), alerts] : []),
    brief || !s.state ? "" : element("ul", { class: "plain edges", "aria-label": `Edges of ${s.site}` }, ...edgesOf(s).map(e => edgeLine(e, s))),
    element("div", { class: "panel-foot spread" },
      alertsLink(s, isUnreachable(s) ? "button first" : ""),
      brief ? element("a", { class: "soft", href: `#/sites/${s.site}`, "aria-label": `Details of ${s.site}` }, "Details") : "",
      s.state === "live" || !isUnreachable(s) ? "" : button("Retire", () => confirmRetire(s.site, list),
        { denied: list.denied.retire, attributes: { id: `retire-${s.site}`, class: "retire", "aria-haspopup": "dialog", "aria-label": `Retire ${s.site}` } })),
  ], healthBadge(s));
}

/**
 * @param {Site[]} all
 * @param {Overview} overview
 */
function siteTable(all, { silences, counts }) {
  return table("Sites", [
    { name: "Site", kind: "bare", cell: s => [element("a", { class: "name", href: `#/sites/${s.site}` }, s.site), " ", health(s) < 2 || s.state !== "live" ? healthBadge(s) : ""] },
    { name: "Incidents", kind: "bare", cell: s => openCountLinks(counts, "site", s.site) },
    { name: "Alerts", kind: "bare wide", cell: s => element("div", { class: "site-alerts" }, alertCounts(s), ...worstAlerts(s), alertsLink(s)) },
    { name: "Silences", cell: s => silenceCounts(s, silences) },
    { name: "Local alerts", kind: "bare", cell: sharingState },
  ], all, s => ({ "data-key": s.site }));
}

/**
 * @param {string} name The only site to show, or "".
 * @returns {Promise<Node[]>}
 */
export async function sites(name) {
  /** @type {[SiteList, {silences: Maintenance[]}, Overview["counts"]]} */
  const [list, { silences }, counts] = await Promise.all([callApi("api/v1/sites?local=true"), callApi("api/v1/silences"), loadOpenCounts()]);
  const overview = { list, silences, counts }, all = worstFirst(allSites(list).filter(s => !name || s.site === name), counts);
  if (name && !all.length) throw new ApiError(404, "Site not found. A site appears when its first edge connects to this node.");
  const summary = healthSummary(all), unreachable = all.filter(isUnreachable), many = all.length > MAX_CARDS;
  const cards = await Promise.all((many ? unreachable.slice(0, MAX_CARDS_ABOVE_TABLE) : all).map(s => sitePanel(s, overview, !!name)));
  document.title = name || `${unreachable.length ? `● ${unreachable.length} unreachable · ` : ""}Sites`;
  return [name ? heading(`Site ${name}`, { parent: ["Sites", "#/sites"], about: [all[0]?.state ? `As seen from ${list.node}` : WITHOUT_EDGES] })
    : heading("Sites", { about: [`${summary}, as seen from ${list.node}`], news: summary }),
  ...(many ? outagePanel(list.outages) : []),
  all.length ? element("div", { class: "sites" }, ...cards) : emptyState("server", "No sites yet", "A site appears here when its first edge connects to this node."),
  ...(many ? [siteTable(all, overview)] : [])];
}
