/* Calendar arithmetic in any time zone, and the period that a schedule view shows.
 *
 * An instant is in milliseconds since the epoch. A local time is the instant at which a UTC clock would show the same date
 * and time. Local days always have 24 hours, so calculate with local times and convert the result. */
import { DATE, formatDate } from "../lib/date_format.js";

/** @typedef {"day" | "week" | "month"} Range */
/** @typedef {{from: number, until: number}} Span */
/** @typedef {Span & {local: number}} Day */
/** @typedef {Span & {range: Range, zone: string, days: Day[], previous: string, next: string}} Period */

export const HOUR_MS = 3600e3, DAY_MS = 24 * HOUR_MS;

/** @type {Map<string, Intl.DateTimeFormat>} Creating a formatter is slow, and a month can have a thousand shifts. */
const formatters = new Map();

/**
 * @param {string} timeZone
 * @param {Intl.DateTimeFormatOptions} options
 */
function formatter(timeZone, options) {
  const key = timeZone + JSON.stringify(options), found = formatters.get(key) || new Intl.DateTimeFormat("en-US", { timeZone, ...options });
  formatters.set(key, found);
  return found;
}

/**
 * Returns the name of the time zone, or "UTC" if the browser does not know it.
 * @param {string} zone
 */
export function knownZone(zone) {
  try {
    formatter(zone, {});
    return zone;
  } catch {
    return "UTC";
  }
}

export function myZone() {
  return knownZone(new Intl.DateTimeFormat().resolvedOptions().timeZone || "UTC");
}

/**
 * @param {number} instant
 * @param {string} zone
 */
export function toLocal(instant, zone) {
  const [, sign, hours = 0, minutes = 0] = /GMT(\D)(\d+):(\d+)/.exec(formatter(zone, { timeZoneName: "longOffset" }).format(instant)) || [];
  return instant + (sign === "+" ? 1 : -1) * (Number(hours) * 60 + Number(minutes)) * 60e3;
}

/**
 * Returns the first instant at which the clocks reach or pass the local time. The node uses the same rule for handoffs.
 * @param {number} local
 * @param {string} zone
 */
export function toInstant(local, zone) {
  const candidates = [local - DAY_MS, local + DAY_MS].map(near => local - (toLocal(near, zone) - near));
  let instant = Math.min(...candidates);
  while (toLocal(instant, zone) < local) instant += 60e3;
  return instant;
}

/**
 * Formats a local time like "2026-12-24T09:00".
 * @param {number} local
 */
export function isoText(local) {
  return new Date(local).toISOString().slice(0, 16);
}

/**
 * @param {number} local
 * @param {Intl.DateTimeFormatOptions} [options]
 */
export function dateText(local, options = { weekday: "short", month: "short", day: "numeric" }) {
  return formatDate(local, { ...options, timeZone: "UTC" });
}

/**
 * @param {number} instant
 * @param {string} zone
 */
export function clockText(instant, zone) {
  return isoText(toLocal(instant, zone)).slice(11);
}

/**
 * Formats an instant like "Thu 24 Dec 09:00". The year is included if the instant is more than half a year away.
 * @param {number} instant
 * @param {string} zone
 */
export function timeText(instant, zone) {
  const local = toLocal(instant, zone), year = Math.abs(instant - Date.now()) > 183 * DAY_MS ? ` ${new Date(local).getUTCFullYear()}` : "";
  return `${dateText(local)}${year} ${isoText(local).slice(11)}`;
}

/**
 * @param {Span} span
 * @param {string} zone
 */
export function spanText({ from, until }, zone) {
  const sameDay = Math.floor(toLocal(from, zone) / DAY_MS) === Math.floor(toLocal(until, zone) / DAY_MS);
  return `${timeText(from, zone)} to ${sameDay ? clockText(until, zone) : timeText(until, zone)}`;
}

/**
 * Returns the day, the seven days or the calendar month that a URL selects.
 * @param {string | null} rangeName Defaults to a week.
 * @param {string | null} date Such as "2026-12-24". Defaults to today.
 * @param {string} zone
 * @param {number} now
 * @returns {Period}
 */
export function periodOf(rangeName, date, zone, now) {
  const range = rangeName === "day" || rangeName === "month" ? rangeName : "week";
  const day = new Date((/^2\d{3}-\d\d-\d\d$/.test(date || "") && Date.parse(date || "")) || toLocal(now, zone));
  /** @type {(n: number) => number} Returns the local start of the period that is `n` periods later. */
  const start = n => range === "month" ? Date.UTC(day.getUTCFullYear(), day.getUTCMonth() + n)
    : Date.UTC(day.getUTCFullYear(), day.getUTCMonth(), day.getUTCDate() + n * (range === "week" ? 7 : 1));
  const days = Array.from({ length: (start(1) - start(0)) / DAY_MS }, (_, n) => start(0) + n * DAY_MS)
    .map(local => ({ local, from: toInstant(local, zone), until: toInstant(local + DAY_MS, zone) }));
  return { range, zone, days, from: toInstant(start(0), zone), until: toInstant(start(1), zone),
    previous: isoText(start(-1)).slice(0, 10), next: isoText(start(1)).slice(0, 10) };
}

/** @param {Period} period */
export function periodText({ range, zone, from, until }) {
  /** @type {Record<Range, Intl.DateTimeFormatOptions>} */
  const options = { day: { weekday: "short", month: "short", day: "numeric" }, week: { month: "short", day: "numeric" }, month: { month: "long" } };
  const end = formatDate(until - 1, { ...options[range], year: "numeric", timeZone: zone });
  return range === "week" ? `${formatDate(from, { ...DATE, timeZone: zone })} to ${end}` : end;
}

/**
 * Returns the query parameters that request a timeline from the node.
 * @param {Span} span
 */
export function timelineQuery({ from, until }) {
  return new URLSearchParams({ timeline: "true", from: new Date(from).toISOString(), until: new Date(until).toISOString() });
}
