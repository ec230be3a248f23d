/* The postmortem view, which shows the key events of several incidents, a chart for each site, and their timeline. */
import { laneChart } from "../lib/chart.js";
import { now } from "../lib/clock.js";
import { DATE, TIME, formatDate } from "../lib/date_format.js";
import { icon } from "../lib/icons.js";
import { ApiError, callApi, count, element } from "../lib/page.js";
import { lineList } from "./postmortem_lines.js";
import { queryError, results } from "../lib/snapshot.js";
import { exact } from "../lib/times.js";
import { KEEP_OPEN, banner, button, dialog, emptyState, field, heading, panel, sentence } from "../lib/ui.js";

/**
 * @typedef {import("./postmortem_lines.js").Line} Line
 * @typedef {{from: string, interval_ms: number, sites: {site: string, firing: number[], standby_pages: number[]}[]}} Chart
 * @typedef {{summary?: string, story: Line[], folded: Line[], gaps: {text: string}[], incidents: object[], chart?: Chart,
 *   events: import("./postmortem_lines.js").Entry[]}} Postmortem
 */

const DAY_MS = 86400e3, DAY_MINUTES = 1440, MAX_TICKS = 4;
const TICK_MINUTES = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720];

/**
 * @param {URLSearchParams} query
 * @param {string} name
 */
function timeInput(query, name) {
  const date = new Date(query.get(name) || ""), local = date.getTime() - date.getTimezoneOffset() * 60e3;
  return /** @type {HTMLInputElement} */ (element("input", { id: `postmortem-${name}`, name, type: "datetime-local",
    value: Number.isNaN(local) ? "" : new Date(local).toISOString().slice(0, 16) }));
}

/**
 * @param {URLSearchParams} query
 * @param {{name: string}[]} all
 */
function filterDialog(query, all) {
  const since = timeInput(query, "since"), until = timeInput(query, "until"), selected = query.getAll("team");
  const names = all.map(t => t.name).sort((a, b) => Number(selected.includes(b)) - Number(selected.includes(a)) || a.localeCompare(b));
  const teams = element("fieldset", { class: "postmortem-teams" }, element("legend", {}, "Teams (select none for all teams)"), ...names.map(name =>
    element("label", {}, element("input", { type: "checkbox", value: name, ...(selected.includes(name) ? { checked: "" } : {}) }), name)));
  dialog("Period and teams", [field("From", since), field("Until", until, "Leave empty for the current time."), teams], { text: "Apply", run: async () => {
    const times = [since, until].filter(input => input.value).map(input => [input.name, new Date(input.value).toISOString()]);
    const checked = [...teams.querySelectorAll("input")].filter(input => input.checked).map(input => ["team", input.value]);
    const before = location.hash;
    location.hash = `#/postmortem?${new URLSearchParams([...times, ...checked])}`;
    return location.hash === before ? undefined : KEEP_OPEN; // A new address closes the dialog and runs the query by itself.
  } });
}

/**
 * Shows the active filter, and a button that changes it.
 * @param {URLSearchParams} query
 * @param {{name: string}[]} all
 */
function filterBar(query, all) {
  /** @type {(text: string | null) => string | null} */
  const time = text => text && !Number.isNaN(Date.parse(text)) ? formatDate(Date.parse(text), { ...DATE, ...TIME }) : text;
  const teams = query.has("team") ? query.getAll("team").map(name => `Team ${name}`) : ["All teams"];
  const conditions = query.has("incident") ? [count(query.getAll("incident").length, "selected incident")]
    : [`${time(query.get("since")) || "7 days"} to ${time(query.get("until")) || "now"}`, ...teams];
  return element("div", { class: "postmortem-filter", role: "group", "aria-label": "Filter" },
    element("div", {}, ...conditions.map(text => element("span", { class: "chip" }, text))),
    button("Change", () => filterDialog(query, all), { attributes: { id: "postmortem-change" } }));
}

/**
 * Returns labels for a time axis, at round times in the browser's time zone.
 * @param {number} from
 * @param {number} length In milliseconds.
 * @returns {import("../lib/chart.js").Mark[]}
 */
export function roundTimes(from, length) {
  const least = length / 60e3 / MAX_TICKS, step = TICK_MINUTES.find(minutes => minutes > least) || DAY_MINUTES * Math.ceil(least / DAY_MINUTES);
  const start = new Date(from), first = Math.floor((start.getHours() * 60 + start.getMinutes()) / step);
  return Array.from({ length: MAX_TICKS + 1 }, (_, n) => (first + n) * step).flatMap(minutes => {
    const time = new Date(from).setHours(0, minutes, 0, 0), at = (time - from) / length;
    return at >= 0 && at <= 1 ? [{ at, tick: formatDate(time, minutes % DAY_MINUTES ? TIME : DATE) }] : [];
  });
}

/** @param {Chart} chart */
function siteChart({ from, interval_ms, sites }) {
  const times = (sites[0]?.firing || []).map((_, n) => exact(new Date(Date.parse(from) + n * interval_ms).toJSON() ?? from).textContent || "");
  const lanes = sites.map(({ site, firing, standby_pages }) => ({
    label: site, points: times.map((title, n) => ({ title, tick: "", values: [firing[n] || 0, standby_pages[n] || 0] })) }));
  return laneChart("postmortem-chart", ["Firing alerts", "Pages sent on standby"], lanes, roundTimes(Date.parse(from), times.length * interval_ms));
}

/** @param {Postmortem} timeline */
function content({ summary = "", story, folded, gaps, incidents, chart, events }) {
  const warning = gaps.length ? [banner("warning", element("strong", {}, "The timeline may be incomplete."), element("ul", {}, ...gaps.map(gap => element("li", {}, gap.text))))] : [];
  if (!events.length) return [...warning, emptyState("history", "No events in this period", "Select a longer period or other teams.")];
  return [...warning, element("div", { class: chart ? "two" : "" },
    panel("Key events", [lineList("postmortem-story", story, events)], element("span", { class: "postmortem-summary" }, summary)),
    ...(chart ? [panel("Alerts by site", [siteChart(chart)])] : []),
    panel("Timeline", [lineList("postmortem-events", folded, events)], element("small", {}, `${count(events.length, "event")} in ${count(incidents.length, "incident")}`)))];
}

/**
 * @param {URLSearchParams} address
 * @returns {Promise<Node[]>}
 */
export async function postmortem(address) {
  const query = new URLSearchParams([...address].filter(([name]) => ["incident", "team", "since", "until"].includes(name)));
  if (!["incident", "since", "until"].some(name => query.has(name))) query.set("since", new Date(now() - DAY_MS).toISOString());
  const path = `api/v1/postmortem?${query}`, timeline = await callApi(path).catch(queryError);
  const filter = filterBar(query, (await callApi("api/v1/teams")).teams);
  document.title = "Postmortem";
  if (timeline instanceof ApiError) {
    return [heading("Postmortem"),
      results("postmortem", filter, element("p", { class: "wrong", role: "alert" }, `Failed to create the timeline. ${sentence(timeline.message)}`))];
  }
  const download = element("a", { class: "button", id: "postmortem-markdown", download: "postmortem.md", href: `${path}&format=markdown` }, icon("download"), "Download");
  return [heading("Postmortem", { about: [`Times are in ${new Intl.DateTimeFormat().resolvedOptions().timeZone}.`], actions: [download] }),
    results("postmortem", filter, ...content(timeline))];
}
