/* The sites and teams views of the global tier. They show which node pages for each site and who is on call for each
 * team. */
import { now } from "./clock.js";
import { loadOpenCounts } from "./incidents.js";
import { callApi, count, element } from "./page.js";
import { scope } from "./silences.js";
import { timeDistance, when } from "./times.js";

/**
 * @typedef {{node: string, live: boolean, last_seen_ms_ago: number, cursor: number, high: number, firing: number}} Stream
 * @typedef {{site: string, state: string, duty_holder: string, streams: Stream[]}} Site
 * @typedef {{state: string, matchers: string, comment: string, starts_at: string, ends_at: string, teams?: string[]}} Work
 * @typedef {{name: string, parent?: string, owns?: unknown, escalation_policy?: string, roles?: Record<string, string>}} Team
 * @typedef {{team: string, role: string, schedule?: string, receiver?: string, users?: string[], replaced?: string[],
 *   intended_gap?: boolean, until?: string, warning?: string}} Duty
 */

/**
 * @param {Stream} s
 * @returns {HTMLElement}
 */
function edge(s) {
  const lastSeen = s.last_seen_ms_ago < 0 ? "not seen yet" : `last seen ${timeDistance(new Date(now() - s.last_seen_ms_ago).toISOString())} ago`;
  const waits = s.high > s.cursor ? ` · ${count(s.high - s.cursor, "alert update")} pending` : "";
  const fires = s.firing ? ` · ${count(s.firing, "firing alert")}` : s.live ? " · no firing alerts" : "";
  return element("span", { class: s.live ? "" : "triggered" }, element("strong", {}, s.node), ` ${lastSeen}${fires}${waits}`);
}

/**
 * Renders a maintenance window that covers a whole site.
 * @param {Work} w
 * @returns {HTMLElement}
 */
function planned(w) {
  return element("div", {}, element("span", { class: "badge acknowledged" }, "maintenance"), w.state === "pending" ? ` starts in ${timeDistance(w.starts_at)}, from ` : " in progress, from ",
    when(w.starts_at), " to ", when(w.ends_at), ` · ${w.comment}${w.teams ? ` · ${scope(w.teams)}` : ""}`);
}

/**
 * @param {Site} s
 * @param {Work[]} work
 * @param {HTMLElement[]} incidents
 * @returns {HTMLElement}
 */
function site(s, work, incidents) {
  const live = s.state === "live", own = encodeURIComponent(`{site="${s.site}"}`);
  return element("li", { class: live ? "item fine" : "item critical", "data-key": s.site },
    element("div", { class: "line" },
      element("span", {}, element("a", { class: "name", href: `#/alerts?filter=${own}`, title: "View this site's alerts" }, s.site), " ",
        element("span", { class: "badge" }, live ? "reachable" : "unreachable")),
      ...incidents,
      element("span", {}, s.duty_holder ? `Paging duty: ${s.duty_holder}` : "No global node has paging duty. If standby is configured, the site's edges send the pages.")),
    element("div", { class: "line soft" }, ...s.streams.map(edge)),
    ...work.filter(w => w.state !== "expired" && w.matchers === `{site="${s.site}"}`).map(planned));
}

/** @returns {Promise<Node[]>} */
export async function sites() {
  /** @type {[{sites: Site[]}, {silences: Work[]}, Awaited<ReturnType<typeof loadOpenCounts>>]} */
  const [{ sites: all }, { silences: work }, incidents] = await Promise.all([callApi("api/v1/sites"), callApi("api/v1/silences"), loadOpenCounts()]);
  const silent = all.filter(s => s.state !== "live"), live = all.filter(s => s.state === "live");
  const head = silent.length ? `${silent.length} of ${count(all.length, "site")} unreachable` : count(all.length, "site");
  document.title = `${silent.length ? `● ${silent.length} unreachable · ` : ""}Sites`;
  return [
    element("h1", { "data-news": head }, head),
    element("ul", { class: "plain list" }, ...[...silent, ...live].map(s =>
      site(s, work, incidents(i => i.affected_sites.includes(s.site), `site=${encodeURIComponent(s.site)}`)))),
  ];
}

/**
 * @param {Duty} d
 * @returns {HTMLElement}
 */
function duty(d) {
  const who = d.receiver || d.users?.join(", ") || (d.intended_gap ? "no one on call (intended)" : "");
  const line = element("span", { class: who ? "who" : "who triggered" }, `${d.role}: `, element("strong", {}, who || "no one on call"));
  if (d.replaced) line.append(` (covering for ${d.replaced.join(", ")})`);
  if (d.until) line.append(" until ", when(d.until));
  if (d.schedule) line.append(" · ", element("a", { href: `#/schedules/${encodeURIComponent(d.schedule)}` }, `schedule: ${d.schedule}`));
  if (d.warning) line.append(" · ", element("span", { class: "triggered" }, d.warning));
  return line;
}

/** @returns {Promise<Node[]>} */
export async function teams() {
  /** @type {[{teams: Team[]}, {oncall: Duty[]}, Awaited<ReturnType<typeof loadOpenCounts>>]} */
  const [{ teams: all }, { oncall }, incidents] = await Promise.all([callApi("api/v1/teams"), callApi("api/v1/oncall"), loadOpenCounts()]);
  /** @type {(parent: string) => HTMLElement[]} */
  const below = parent => all.filter(t => (t.parent || "") === parent).map(t => {
    const own = oncall.filter(d => d.team === t.name), under = below(t.name);
    return element("li", { class: "branch", "data-key": t.name },
      element("div", { class: "item" }, element("div", { class: "line" },
        element("a", { class: "name", href: `#/incidents?team=${encodeURIComponent(t.name)}`, title: "View this team's incidents" }, t.name),
        ...incidents(i => i.team === t.name, `team=${encodeURIComponent(t.name)}`),
        ...(own.length ? own.map(duty) : [element("span", { class: "soft" }, t.parent ? "Inherits the parent team's roles" : "No roles")]),
        element("span", { class: "age" }, t.escalation_policy ? `policy: ${t.escalation_policy}` : ""))),
      ...(under.length ? [element("ul", { class: "plain" }, ...under)] : []));
  });
  document.title = "Teams";
  return [element("h1", {}, "Teams and on-call engineers"), element("ul", { class: "plain list" }, ...below(""))];
}
