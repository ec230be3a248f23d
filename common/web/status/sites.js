/* The sites, with their health, edges, paging duty and open incidents. */
import { now } from "../lib/clock.js";
import { loadOpenCounts, openCountLinks } from "../incidents/open_counts.js";
import { callApi, count, element, link } from "../lib/page.js";
import { scope } from "../silences/silence_preview.js";
import { timeDistance, when } from "../lib/times.js";
import { badge, button, dialog, emptyState, facts, field, heading, padded, panel } from "../lib/ui.js";

/**
 * @typedef {{node: string, group: string, live: boolean, reachable?: boolean, last_seen_ms_ago: number, cursor: number, high: number, firing: number}} Edge
 * @typedef {{site: string, state: string, reachable?: boolean, duty_holder: string, unreachable_since?: string,
 *   last_standby_page_at?: string, streams: Edge[]}} Site
 * @typedef {{node: string, globals: {name: string, url: string}[], denied: {retire?: string}, sites: Site[]}} SiteList
 * @typedef {{state: string, matchers: string, comment: string, starts_at: string, ends_at: string, teams?: string[]}} Maintenance
 */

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
 * Returns whether any global node is in contact with the site. Older nodes report only their own view.
 * @param {Site} s
 */
function isReachable(s) {
  return s.reachable ?? s.state === "live";
}

/** @param {Edge} e */
function isLost(e) {
  return !(e.reachable ?? e.live);
}

/** @param {number} ms */
function elapsed(ms) {
  return timeDistance(new Date(now() - ms).toISOString());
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
 * Returns 0 for an unreachable site, 1 for a site with an unreachable edge, and 2 for a healthy site.
 * @param {Site} s
 */
function health(s) {
  return !isReachable(s) ? 0 : edgesOf(s).some(isLost) ? 1 : 2;
}

/**
 * Sorts the sites by health, with the worst first, and then by name.
 * @param {Site[]} all
 */
export function worstFirst(all) {
  return [...all].sort((a, b) => health(a) - health(b) || a.site.localeCompare(b.site));
}

/** @param {Site} s */
export function healthBadge(s) {
  if (health(s) === 0) return lostBadge(s.streams);
  if (s.state !== "live") return badge("Reachable from another node", "warning", "warning");
  return health(s) === 1 ? badge(`${count(edgesOf(s).filter(isLost).length, "edge")} unreachable`, "warning", "warning") : badge("Reachable", "fine", "check");
}

/** @param {Site[]} all */
export function healthSummary(all) {
  const unreachable = all.filter(s => !isReachable(s)).length;
  return unreachable ? `${unreachable} of ${count(all.length, "site")} unreachable` : count(all.length, "site");
}

/** @param {Edge} e */
function edgeLine(e) {
  const seen = e.last_seen_ms_ago < 0 ? "not seen yet" : `last seen ${elapsed(e.last_seen_ms_ago)} ago`;
  const details = [seen, (e.live || e.firing) && count(e.firing, "firing alert"), e.high > e.cursor && `${count(e.high - e.cursor, "alert update")} pending`];
  return element("li", { class: "item spread" },
    element("span", {}, element("span", { class: "soft" }, "Edge "), element("strong", {}, e.group === "main" ? e.node : `${e.group}/${e.node}`), " ", isLost(e) ? lostBadge([e]) : ""),
    element("small", {}, details.filter(text => text).join(" · ")));
}

/**
 * A global node learns about standby only after the site reconnects, so it cannot say whether an unreachable site is on standby.
 * @param {Site} s
 */
function standby(s) {
  if (!isReachable(s)) return ["Unknown. If standby is configured, the site's edges page on their own."];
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
 * @param {string} site
 * @param {SiteList} list
 */
function confirmRetire(site, { node, globals }) {
  const name = /** @type {HTMLInputElement} */ (element("input", { id: "confirm-site", autocomplete: "off", autocapitalize: "off" }));
  const others = globals.filter(g => g.name !== node).flatMap((g, n) => [n ? ", " : "", g.url ? link(`${g.url.replace(/\/$/, "")}/#/sites`, g.name) : g.name]);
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

/**
 * @param {Site} s
 * @param {SiteList} list
 * @param {Maintenance[]} windows
 * @param {import("../incidents/open_counts.js").OpenCounts} counts
 */
function sitePanel(s, list, windows, counts) {
  const matcher = `{site="${s.site}"}`;
  /** @type {[string, ...(Node | string)[]][]} */
  const since = s.unreachable_since && !isReachable(s) ? [["Since", when(s.unreachable_since)]] : [];
  return panel(s.site, [
    padded(facts([...since, ["Incidents", openCountLinks(counts, "site", s.site) || "None open"],
      ["Paging duty", s.duty_holder || "No global node"], ["Standby", ...standby(s)],
      ...windows.filter(m => m.state !== "expired" && m.matchers === matcher).map(maintenance)])),
    element("ul", { class: "plain edges", "aria-label": `Edges of ${s.site}` }, ...edgesOf(s).map(edgeLine)),
    element("div", { class: "panel-foot spread" },
      element("a", { href: `#/alerts?filter=${encodeURIComponent(matcher)}`, "aria-label": `View alerts of ${s.site}` }, "View alerts"),
      s.state === "live" || isReachable(s) ? "" : button("Retire", () => confirmRetire(s.site, list),
        { denied: list.denied.retire, attributes: { id: `retire-${s.site}`, class: "danger", "aria-haspopup": "dialog", "aria-label": `Retire ${s.site}` } })),
  ], healthBadge(s));
}

/** @returns {Promise<Node[]>} */
export async function sites() {
  /** @type {[SiteList, {silences: Maintenance[]}, import("../incidents/open_counts.js").OpenCounts]} */
  const [list, { silences }, counts] = await Promise.all([callApi("api/v1/sites"), callApi("api/v1/silences"), loadOpenCounts()]);
  const summary = healthSummary(list.sites), unreachable = list.sites.filter(s => !isReachable(s)).length;
  document.title = `${unreachable ? `● ${unreachable} unreachable · ` : ""}Sites`;
  return [heading("Sites", { about: [`${summary}, as seen from ${list.node}`], news: summary }),
    list.sites.length ? element("div", { class: "sites" }, ...worstFirst(list.sites).map(s => sitePanel(s, list, silences, counts)))
      : emptyState("server", "No sites yet", "A site appears here when its first edge connects to this node.")];
}
