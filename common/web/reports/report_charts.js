/* Turns a report into the data of its charts. Times are labeled in the report's time zone. */
import { barChart, columnChart, durationChart } from "../lib/chart.js";
import { formatCount } from "../lib/chart_scale.js";
import { DATE, TIME, formatDate } from "../lib/date_format.js";
import { displayName } from "../lib/names.js";

/** @typedef {import("./reports.js").Report} Report */

const MAX_PEOPLE = 6;

/**
 * @param {Report} report
 * @param {Intl.DateTimeFormatOptions} options
 * @returns {(time: string) => string}
 */
export function timeFormat(report, options) {
  return time => formatDate(new Date(time), { ...options, timeZone: report.time_zone });
}

/**
 * Returns a function that names the hour, day or week with the given start.
 * @param {Report} report
 * @returns {(start: string) => string}
 */
export function bucketTitle(report) {
  const week = report.bucket === "week";
  const format = timeFormat(report, week ? { ...DATE, year: "numeric" } : { weekday: "short", ...DATE, ...(report.bucket === "hour" ? TIME : {}) });
  return start => `${week ? "Week of " : ""}${format(start)}`;
}

/**
 * Returns the labels of each point of the series. Of the hours, only every sixth or twelfth gets a tick.
 * @param {Report} report
 */
function labeledSeries(report) {
  const title = bucketTitle(report), date = timeFormat(report, DATE), time = timeFormat(report, TIME), n = report.series.length;
  const hoursPerTick = n <= 8 ? 1 : n <= 25 ? 6 : 12;
  /** @type {(start: string) => string} */
  const hourTick = start => {
    const hour = parseInt(time(start), 10);
    return hour % hoursPerTick ? "" : hour ? time(start) : date(start);
  };
  return report.series.map(bucket => ({ bucket, title: title(bucket.start), tick: (report.bucket === "hour" ? hourTick : date)(bucket.start) }));
}

/** @param {Report} report */
export function incidentChart(report) {
  return columnChart({ id: "chart-incidents", label: `Incidents per ${report.bucket}`, series: ["High urgency", "Low urgency"],
    points: labeledSeries(report).map(({ bucket, ...labels }) => ({ ...labels, values: [bucket.high_urgency, bucket.low_urgency],
      notes: [["All incidents", formatCount(bucket.incidents)], ["Messages", formatCount(bucket.messages)]] })) });
}

/**
 * @param {Report} report
 * @param {"acknowledge" | "resolve"} action
 */
export function timingChart(report, action) {
  return durationChart({ id: `chart-${action}`, label: `Time to ${action}`, series: ["Median", "p90"],
    points: labeledSeries(report).map(({ bucket: { [/** @type {const} */ (`time_to_${action}`)]: timing }, ...labels }) =>
      ({ ...labels, values: [timing.median, timing.p90], notes: [["Incidents", formatCount(timing.count)]] })) });
}

/**
 * Draws the people who received the most messages.
 * @param {Report} report
 */
export function peopleChart(report) {
  const top = report.people.filter(p => p.messages).sort((a, b) => b.messages - a.messages).slice(0, MAX_PEOPLE);
  return barChart({ id: "chart-people", label: "Messages and wake-ups per person", series: ["Messages", "Wake-ups"],
    points: top.map(p => ({ title: displayName(p.user), tick: displayName(p.user), values: [p.messages, p.wakeups],
      notes: [["Night messages", formatCount(p.night_messages)], ["Incidents", formatCount(p.paged_incidents)]] })) });
}
