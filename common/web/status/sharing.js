/* Says how complete and how old the local alerts and silences of the sites are, and filters the views that show them. */
import { now } from "../lib/clock.js";
import * as matchers from "../lib/matchers.js";
import { callApi, count, element, link } from "../lib/page.js";
import { timeDistance } from "../lib/times.js";
import { badge, banner, select } from "../lib/ui.js";

/**
 * @typedef {{state: string, age_ms: number, alerts: number, silences: number, omitted_alerts: number, omitted_silences: number,
 *   silences_off: boolean}} Sharing
 * @typedef {import("./sites.js").Site} Site
 */

export const SEVERITIES = ["critical", "page", "error", "warning", "info"];
const MAX_NAMED = 5, TEAMS_MAX_AGE_MS = 60e3;
/** @type {Record<string, string>} */
const PROBLEMS = { stale: "Out of date", no_data: "No data", over_limit: "Over the limit", partial: "Possibly incomplete", off: "Not shared" };

/** @type {{at: number, names: string[]} | undefined} */
let teams;

/**
 * Returns the sites with edges and those that only a hub reports for.
 * @param {import("./sites.js").SiteList} list
 * @returns {Site[]}
 */
export function allSites({ sites, sites_without_edges: others }) {
  return [...sites, ...others.map(s => ({ ...s, streams: [] }))];
}

/** @returns {Promise<{sites: Site[], teams: string[]}>} */
export async function loadScope() {
  const known = teams && performance.now() - teams.at < TEAMS_MAX_AGE_MS ? teams : undefined;
  /** @type {[import("./sites.js").SiteList, any]} */
  const [list, loaded] = await Promise.all([callApi("api/v1/sites?local=true&alerts=false"), known || callApi("api/v1/teams")]);
  teams = known || { at: performance.now(), names: loaded.teams.map((/** @type {{name: string}} */ t) => t.name).sort() };
  return { sites: allSites(list).sort((a, b) => a.site.localeCompare(b.site)), teams: teams.names };
}

/** @param {string} name */
export function severityTone(name) {
  return name === "warning" || name === "info" ? name : SEVERITIES.includes(name) ? "critical" : "neutral";
}

/** @param {number} ms */
export function elapsed(ms) {
  return timeDistance(new Date(now() - ms).toISOString());
}

/**
 * Links to a view of another node. Returns only the text if the node's address is unknown.
 * @param {string | undefined} url
 * @param {string} view
 * @param {string} text
 */
export function nodeLink(url, view, text) {
  return url ? link(`${url.replace(/\/$/, "")}/#/${view}`, text) : text;
}

/** @param {Site} s */
export function sharingState({ local }) {
  const state = local?.state || "off", age = local && local.age_ms >= 0 ? element("span", { class: "soft nowrap" }, `updated ${elapsed(local.age_ms)} ago`) : "";
  return state === "current" ? [age] : [badge(PROBLEMS[state] || state, state === "off" || state === "partial" ? "neutral" : "warning"), " ", age];
}

/**
 * Names the sites whose data is missing, old or shortened, so that a short list is not mistaken for good news.
 * @param {Site[]} all
 * @param {string | null | undefined} site The selected site. Without one, a hub stands for the sites that it reports for.
 * @param {"alerts" | "silences"} kind
 * @returns {HTMLElement}
 */
export function sharingNotice(all, site, kind) {
  const sites = all.filter(s => site ? s.site === site : s.state);
  /** @type {(label: string, some: Site[]) => (Node | string)[]} */
  const sentence = (label, some) => some.length ? [` ${label}: `, ...some.slice(0, MAX_NAMED).flatMap((s, n) => [n ? ", " : "",
    element("a", { href: `#/sites/${s.site}` }, s.site), s.local?.state === "stale" ? ` (${elapsed(s.local.age_ms)} old)` : ""]),
  some.length > MAX_NAMED ? ` and ${some.length - MAX_NAMED} more.` : "."] : [];
  /** @type {(s: Site, state: string) => boolean} */
  const has = ({ local }, state) => local?.state === state || state === "off" && kind === "silences" && !!local?.silences_off;
  const parts = [...Object.entries(PROBLEMS).flatMap(([state, label]) => sentence(label, sites.filter(s => has(s, state)))),
    ...sentence("Too many to list or search", sites.filter(s => s.local?.[`omitted_${kind}`]))];
  const isSerious = sites.some(s => !["current", "partial", "off"].includes(s.local?.state || "off")), intro = `Some local ${kind} may be missing.`;
  return element("div", { id: "sharing" }, !parts.length ? "" : isSerious ? banner("warning", intro, ...parts) : element("p", { class: "soft" }, intro, ...parts));
}

/**
 * Renders the menus for the site, team and severity.
 * @param {{sites: Site[], teams: string[]}} scope
 * @param {(name: string) => string} valueOf
 * @param {(name: string, value: string) => void} choose
 * @param {[string, [string, string][]][]} [more] The names and options of further menus.
 */
export function scopeMenus(scope, valueOf, choose, more = []) {
  /** @type {(name: string, all: string, values: string[]) => [string, [string, string][]]} */
  const menu = (name, all, values) => [name, [...new Set(["", ...values, valueOf(name)])].map(value => [value, value || all])];
  const menus = [menu("site", "All sites", scope.sites.map(s => s.site)), menu("team", "All teams", scope.teams), menu("severity", "All severities", SEVERITIES), ...more];
  return element("form", { id: "scope", class: "scope-menus" }, ...menus.map(([name, options]) => {
    const e = select(`scope-${name}`, options, valueOf(name));
    e.setAttribute("aria-label", `Filter by ${name}`);
    e.addEventListener("change", () => choose(name, e.value));
    return e;
  }));
}

/**
 * Lists the first alert names of a query. Returns undefined if no alert matches.
 * @param {Record<string, string>} query For the API.
 * @param {Record<string, string>} view The same conditions for the alerts view.
 * @param {number} [names] The number of names to list.
 */
export async function topAlerts(query, view, names = MAX_NAMED) {
  /** @type {import("../alerts/alerts.js").List} */
  const found = await callApi(`api/tocsin/v1/alerts?${new URLSearchParams({ local: "true", groups: String(names), alerts: "1", ...query })}`);
  /** @type {(labels: Record<string, string>) => string} */
  const href = labels => `#/alerts?${new URLSearchParams({ ...view, filter: `{${[...matchers.split(view.filter || ""), ...matchers.of(labels)].join(", ")}}` })}`;
  const left = found.matching_groups - found.groups.length;
  return found.alerts ? element("ul", { class: "plain top-alerts" },
    ...found.groups.map(({ labels, alerts, active, shown: [first] }) => element("li", { class: "item" },
      !active ? badge("suppressed", "neutral") : first?.labels.severity ? badge(first.labels.severity, severityTone(first.labels.severity)) : "",
      " ", element("a", { href: href(labels) }, labels.alertname || "(no name)"), " ",
      element("small", { class: "nowrap" }, alerts > 1 || !first ? count(alerts, "alert") : `began ${timeDistance(first.starts_at)} ago`),
      element("div", { class: "text soft" }, first?.annotations.summary || ""))),
    left > 0 ? element("li", { class: "item" }, element("a", { href: href({}) }, count(left, "more alert name"))) : "") : undefined;
}
