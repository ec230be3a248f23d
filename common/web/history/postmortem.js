/* The postmortem view, which shows the events of several incidents in one timeline. */
import { laneChart } from "../lib/chart.js";
import { now } from "../lib/clock.js";
import { icon } from "../lib/icons.js";
import { eventLook } from "../incidents/incident_timeline.js";
import { displayName } from "../lib/names.js";
import { ApiError, callApi, count, element } from "../lib/page.js";
import { queryError, results, runQuery } from "../lib/snapshot.js";
import { exact } from "../lib/times.js";
import { badge, banner, button, emptyState, field, heading, panel, select, sentence, table } from "../lib/ui.js";

/**
 * @typedef {{at: string, what: string, label: string, incident?: string, title?: string, site?: string, who?: string, text?: string}} Entry
 * @typedef {{from: string, interval_ms: number, sites: {site: string, firing: number[], standby_pages: number[]}[]}} Chart
 * @typedef {{gaps: {text: string}[], incidents: object[], chart?: Chart, events: Entry[]}} Postmortem
 */

const DAY_MS = 86400e3, ROWS_PER_STEP = 500;

/** @type {import("../lib/ui.js").Column<Entry>[]} */
const COLUMNS = [
  { name: "Time", kind: "short bare", cell: e => exact(e.at) },
  { name: "Incident", kind: "primary", cell: e => e.incident ? element("a", { href: `#/incidents/${encodeURIComponent(e.incident)}` }, e.title || e.incident) : "" },
  { name: "Site", kind: "short", cell: e => e.site || "" },
  { name: "Event", kind: "short bare", cell: e => badge(e.label, eventLook(e.what)[1], eventLook(e.what)[0]) },
  { name: "Who", kind: "short", cell: e => e.who?.replace(/^[^/]+/, user => displayName(user)).replace("/", " via ") || "" },
  { name: "Details", kind: "bare", cell: e => e.text || "" },
];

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
function periodForm(query, all) {
  const since = timeInput(query, "since"), until = timeInput(query, "until");
  const teams = select("postmortem-teams", all.map(t => t.name).sort().map(name => /** @type {[string, string]} */ ([name, name])));
  teams.multiple = true;
  for (const option of teams.options) option.selected = option.defaultSelected = query.getAll("team").includes(option.value);
  const form = element("form", { class: "fields postmortem-form" }, field("From", since), field("Until", until, "Leave empty for the current time."),
    field("Teams", teams, "Select none for all teams."), element("button", { type: "submit", id: "postmortem-apply", class: "first" }, "Apply"));
  form.addEventListener("submit", event => {
    event.preventDefault();
    const times = [since, until].filter(input => input.value).map(input => [input.name, new Date(input.value).toISOString()]);
    runQuery(`#/postmortem?${new URLSearchParams([...times, ...[...teams.selectedOptions].map(option => ["team", option.value])])}`);
  });
  return form;
}

/** @param {Chart} chart */
function siteChart({ from, interval_ms, sites }) {
  const times = (sites[0]?.firing || []).map((_, n) => exact(new Date(Date.parse(from) + n * interval_ms).toJSON() ?? from).textContent || "");
  // A time with a date is long, so it needs more room on the axis.
  const every = (times[0] || "").includes(",") ? 24 : 6;
  return laneChart("postmortem-chart", ["Firing alerts", "Pages sent on standby"], sites.map(({ site, firing, standby_pages }) => ({
    label: site, points: times.map((title, n) => ({ title, tick: n % every === every / 2 ? title : "", values: [firing[n] || 0, standby_pages[n] || 0] })) })));
}

/** @param {Entry[]} events */
function eventTable(events) {
  const box = element("div", { id: "postmortem-events" });
  /** @type {(n: number) => void} */
  const show = n => box.replaceChildren(table("Events", COLUMNS, events.slice(0, n)),
    ...(n < events.length ? [element("p", { class: "acts" }, button("Show more", () => show(n + ROWS_PER_STEP)))] : []));
  show(ROWS_PER_STEP);
  return box;
}

/** @param {Postmortem} timeline */
function content({ gaps, incidents, chart, events }) {
  return [
    ...(gaps.length ? [banner("warning", element("strong", {}, "The timeline may be incomplete."), element("ul", {}, ...gaps.map(gap => element("li", {}, gap.text))))] : []),
    ...(chart ? [panel("Alerts by site", [siteChart(chart)])] : []),
    events.length ? panel(`${count(events.length, "event")} in ${count(incidents.length, "incident")}`, [eventTable(events)])
      : emptyState("history", "No events in this period", "Select a longer period or other teams."),
  ];
}

/**
 * @param {URLSearchParams} address
 * @returns {Promise<Node[]>}
 */
export async function postmortem(address) {
  const query = new URLSearchParams([...address].filter(([name]) => ["incident", "team", "since", "until"].includes(name)));
  if (!["incident", "since", "until"].some(name => query.has(name))) query.set("since", new Date(now() - DAY_MS).toISOString());
  const path = `api/v1/postmortem?${query}`, timeline = await callApi(path).catch(queryError);
  const form = query.has("incident") ? [] : [periodForm(query, (await callApi("api/v1/teams")).teams)];
  document.title = "Postmortem timeline";
  if (timeline instanceof ApiError) {
    return [heading("Postmortem timeline"),
      results("postmortem", ...form, element("p", { class: "wrong", role: "alert" }, `Failed to create the timeline. ${sentence(timeline.message)}`))];
  }
  const download = element("a", { class: "button", id: "postmortem-markdown", download: "postmortem.md", href: `${path}&format=markdown` }, icon("download"), "Download Markdown");
  return [heading("Postmortem timeline", { about: [`Times are in ${new Intl.DateTimeFormat().resolvedOptions().timeZone}.`], actions: [download] }),
    results("postmortem", ...form, ...content(timeline))];
}
