/* The reports view, which shows the incidents and the on-call load of a team over a period. */
import { formatCount, formatDuration } from "../lib/chart_scale.js";
import { now } from "../lib/clock.js";
import { DATE, TIME } from "../lib/date_format.js";
import { icon } from "../lib/icons.js";
import { ApiError, callApi, element } from "../lib/page.js";
import { bucketTitle, incidentChart, peopleChart, timeFormat, timingChart } from "./report_charts.js";
import { DEFAULT_PERIOD, PERIODS, dayOf, periodError, periodParameters } from "./report_period.js";
import { alertTable, peopleTable, seriesTable, teamTable } from "./report_tables.js";
import { addressOf, queryError, results, runQuery } from "../lib/snapshot.js";
import { banner, button, emptyState, field, heading, panel, refreshView, select, sentence, stat } from "../lib/ui.js";

/**
 * @typedef {{count: number, median: number | null, p90: number | null}} Timing In seconds.
 * @typedef {{time_to_acknowledge: Timing, time_to_resolve: Timing}} Timings
 * @typedef {{messages: number, night_messages: number, paged_incidents: number, night_incidents: number, wakeups: number}} Paging
 * @typedef {Timings & Paging & {incidents: number, high_urgency: number, low_urgency: number}} Figures
 * @typedef {object} Report
 * @property {string} team
 * @property {string} since
 * @property {string} until
 * @property {string} time_zone
 * @property {boolean} complete
 * @property {{text: string, from?: string, until?: string}[]} gaps
 * @property {Figures & {acknowledged: number, resolved: number, escalated: number, attached?: number}} summary
 * @property {string} bucket
 * @property {(Figures & {start: string})[]} series
 * @property {(Figures & {team: string})[]} teams
 * @property {(Paging & {user: string, time_zone: string, acknowledged: number, on_call_hours: number})[]} people
 * @property {(Paging & {name: string, team: string, incidents: number, flaps: number})[]} alerts
 * @property {number} alerts_total The number of alerts before the list was limited.
 * @typedef {import("./report_period.js").Choice & {team: string, time_zone: string}} Choice
 */

/** @param {Record<string, string>} parameters Empty parameters are omitted. */
function reportPath(parameters) {
  return `api/v1/report?${new URLSearchParams(Object.entries(parameters).filter(([, value]) => value))}`;
}

/**
 * The address for all teams always has a period, because an address without parameters selects the user's own team.
 * @param {Choice} choice
 */
function reportAddress({ team, period, from, to, time_zone }) {
  return addressOf("reports", { team, ...(period === "custom" ? { from, to } : team && period === DEFAULT_PERIOD ? {} : { period }), time_zone });
}

/**
 * @param {Record<string, string>} parameters
 * @returns {Promise<Report>}
 */
async function requestReport(parameters) {
  const report = await callApi(reportPath(parameters));
  try {
    dayOf(0, report.time_zone);
  } catch {
    throw new ApiError(400, `Your browser does not know the time zone ${report.time_zone}. Add time_zone=UTC to the URL.`);
  }
  return report;
}

/**
 * @param {Choice} choice
 * @returns {Promise<Report>}
 */
async function loadReport(choice) {
  const { team, time_zone } = choice, error = periodError(choice);
  if (error) throw new ApiError(400, error);
  // A report for the last minute is a cheap way to learn the time zone that the node uses.
  const loadTimeZone = async () => (await requestReport({ team, time_zone, since: new Date(now() - 60e3).toISOString() })).time_zone;
  return requestReport({ team, time_zone, ...await periodParameters(choice, now(), loadTimeZone) });
}

/**
 * @param {Choice} choice
 * @param {{name: string, parent?: string}[]} teams
 * @param {Report} [report] Its period is the suggestion for custom dates.
 */
function choiceForm(choice, teams, report) {
  const root = teams.find(t => !t.parent)?.name, names = new Set([choice.team, ...teams.map(t => t.name)].filter(name => name && name !== root));
  const team = select("report-team", [["", "All teams"], ...[...names].sort().map(name => /** @type {[string, string]} */ ([name, name]))], choice.team);
  const period = select("report-period", PERIODS, choice.period);
  /** @type {(name: "from" | "to", time: number) => HTMLInputElement} */
  const date = (name, time) => /** @type {HTMLInputElement} */ (element("input", { id: `report-${name}`, type: "date",
    value: choice[name] || (report ? dayOf(time, report.time_zone) : "") }));
  const from = date("from", Date.parse(report?.since || "")), to = date("to", Date.parse(report?.until || "") - 1);
  const custom = [field("First day", from), field("Last day", to), element("button", { type: "submit", id: "report-apply", class: "first" }, "Apply")];
  const form = element("form", { class: "fields report-form" }, field("Team", team), field("Period", period), ...custom);
  const showCustom = () => custom.forEach(e => e.toggleAttribute("hidden", period.value !== "custom"));
  const apply = () => runQuery(reportAddress({ ...choice, team: team.value, period: period.value, from: from.value, to: to.value }));
  team.addEventListener("change", apply);
  period.addEventListener("change", () => period.value === "custom" ? showCustom() : apply());
  form.addEventListener("submit", event => {
    event.preventDefault();
    apply();
  });
  showCustom();
  return form;
}

/**
 * Creates a link that downloads one table for exactly the period on the screen.
 * @param {Report} report
 * @param {string} table
 * @param {string} [text]
 */
function csvLink({ team, since, until, time_zone }, table, text = "CSV") {
  return element("a", { class: "button", id: `csv-${table}`, download: "", href: reportPath({ team, since, until, time_zone, format: "csv", table }),
    "aria-label": `Download ${text} (${table})` }, icon("download"), text);
}

/** @param {Report} report */
function gapBanner(report) {
  const time = timeFormat(report, { ...DATE, ...TIME });
  return banner("warning", element("strong", {}, "The history is incomplete, so these figures may be too low."), element("ul", { id: "report-gaps" },
    ...report.gaps.map(({ text, from, until }) => element("li", {}, from && until ? `${time(from)} to ${time(until)}: ` : "", sentence(text)))));
}

/** @param {Report} report */
function tiles({ summary: s, people }) {
  /** @type {(label: string, timing: Timing) => HTMLElement} */
  const timed = (label, { count, median, p90 }) => stat(label, formatDuration(median),
    { note: count ? `Median\np90: ${formatDuration(p90)}` : "No data" });
  /** @type {(n: number) => string} */
  const persons = n => `${formatCount(n)} ${n === 1 ? "person" : "people"}`;
  const attached = s.attached ? `\n${formatCount(s.attached)} attached to a cause` : "";
  return element("div", { class: "stats" },
    stat("Incidents", formatCount(s.incidents), { note: `${formatCount(s.high_urgency)} high urgency\n${formatCount(s.low_urgency)} low urgency${attached}` }),
    stat("Escalated", formatCount(s.escalated), { note: s.incidents ? `${Math.round(100 * s.escalated / s.incidents)}% of incidents` : "" }),
    timed("Time to acknowledge", s.time_to_acknowledge),
    timed("Time to resolve", s.time_to_resolve),
    stat("Messages", formatCount(s.messages), { note: `${formatCount(s.night_messages)} at night\n${persons(people.filter(p => p.messages).length)} paged` }),
    stat("Wake-ups", formatCount(s.wakeups), { note: `${persons(people.filter(p => p.wakeups).length)} woken\n${formatCount(s.night_incidents)} night ${s.night_incidents === 1 ? "incident" : "incidents"}` }));
}

/**
 * @param {Report} report
 * @returns {HTMLElement[]}
 */
function charts(report) {
  const { summary, bucket } = report;
  /** @type {(action: "acknowledge" | "resolve") => HTMLElement} */
  const timing = action => panel(`Time to ${action}`,
    [summary[`time_to_${action}`].count ? timingChart(report, action) : emptyState("clock", `No incidents were ${action}d`)]);
  return [
    element("div", { class: "report-charts" },
      panel(`Incidents per ${bucket}`, [summary.incidents ? incidentChart(report) : emptyState("bell", "No incidents")]),
      panel("Most paged people", [report.people.some(p => p.messages) ? peopleChart(report) : emptyState("people", "No one was paged")]),
      timing("acknowledge"), timing("resolve")),
    element("details", { id: "report-data" }, element("summary", {}, "Show the chart data as a table"),
      panel(`Figures per ${bucket}`, [seriesTable(report.series, bucketTitle(report))], csvLink(report, "series"))),
  ];
}

/**
 * @param {Report} report
 * @param {Choice} choice
 * @returns {HTMLElement[]}
 */
function content(report, choice) {
  const { summary, people, teams, alerts } = report;
  const limited = report.alerts_total > alerts.length ? ` (top ${alerts.length} of ${formatCount(report.alerts_total)})` : "";
  /** @type {(team: string) => HTMLElement} */
  const teamLink = team => element("a", { href: reportAddress({ ...choice, team }) }, team);
  return [
    ...(report.complete ? [] : [gapBanner(report)]),
    tiles(report),
    ...(summary.incidents || summary.messages ? charts(report) : [emptyState("chart", "No incidents in this period", "Select a longer period or another team.")]),
    ...(people.length ? [panel("People", [peopleTable(people)], csvLink(report, "people"))] : []),
    ...(teams.length ? [panel("Teams", [teamTable(teams, teamLink)], csvLink(report, "teams"))] : []),
    ...(alerts.length ? [panel(`Noisiest alerts${limited}`, [alertTable(alerts, teamLink)], csvLink(report, "alerts"))] : []),
    element("p", { class: "soft" }, "The median is the time within which half of the incidents were acknowledged or resolved, and p90 is the time for 90% of them. ",
      "A digest is one message, however many incidents it lists. A flap is an alert that fires again and reopens its resolved incident. ",
      "Night is from 22:00 to 07:00 in each person's own time zone. Further pages within an hour of a wake-up do not count as new wake-ups."),
  ];
}

/**
 * @param {URLSearchParams} address
 * @returns {Promise<Node[]>}
 */
export async function reports(address) {
  /** @type {[{teams: string[], time_zone?: string}, {teams: {name: string, parent?: string}[]}]} */
  const [me, { teams }] = await Promise.all([callApi("api/v1/me"), callApi("api/v1/teams")]);
  const ownTeam = teams.find(t => t.parent && me.teams.includes(t.name))?.name;
  const team = (address.toString() ? address.get("team") : ownTeam) || "";
  const [period = "", from = "", to = "", time_zone = ""] = ["period", "from", "to", "time_zone"].map(name => address.get(name) || "");
  const choice = { team, period: from || to ? "custom" : period || DEFAULT_PERIOD, from, to, time_zone };
  const report = await loadReport({ ...choice, time_zone: time_zone || me.time_zone || "" }).catch(queryError);
  const refresh = button("Refresh", refreshView, { shape: "history", attributes: { id: "report-refresh" } });
  document.title = team ? `Reports · ${team}` : "Reports";
  if (report instanceof ApiError) {
    return [heading("Reports", { actions: [refresh] }), choiceForm(choice, teams),
      results("report", element("p", { class: "wrong", role: "alert" }, `Failed to create the report. ${sentence(report.message)}`))];
  }
  const time = timeFormat(report, { ...DATE, year: "numeric", ...TIME });
  const about = element("span", { id: "report-scope" }, team ? `Team ${report.team} and its subteams` : "All teams", `, from ${time(report.since)} to ${time(report.until)} (${report.time_zone})`);
  const timeline = element("a", { class: "button", href: addressOf("postmortem", { team, since: report.since, until: report.until }) }, icon("clock"), "View timeline");
  return [
    heading("Reports", { about: [about], actions: [refresh, timeline, csvLink(report, "summary", "Summary CSV")] }),
    choiceForm(choice, teams, report),
    results("report", ...content(report, choice)),
  ];
}
