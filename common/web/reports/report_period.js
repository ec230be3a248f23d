/* Converts the period that the user has chosen for a report into times. A day is a date such as "2026-03-29" in the
 * report's time zone, which may differ from the browser's. */

/** @typedef {{period: string, from: string, to: string}} Choice `from` and `to` are the first and last day of a custom period. */

const DAY_MS = 86400e3;
export const DEFAULT_PERIOD = "7d";
/** @type {[string, string][]} */
export const PERIODS = [["24h", "Last 24 hours"], ["7d", "Last 7 days"], ["30d", "Last 30 days"], ["week", "Previous week"], ["month", "Previous month"],
  ["custom", "Custom dates"]];
const ROLLING_DAYS = new Map([["24h", 1], ["7d", 7], ["30d", 30]]);

/**
 * Returns the day of a time.
 * @param {number} ms
 * @param {string} timeZone
 */
export function dayOf(ms, timeZone) {
  const parts = new Intl.DateTimeFormat("en-US", { timeZone, year: "numeric", month: "2-digit", day: "2-digit" }).formatToParts(ms);
  return ["year", "month", "day"].map(type => parts.find(part => part.type === type)?.value).join("-");
}

/**
 * @param {string} day
 * @param {number} n
 */
function addDays(day, n) {
  return new Date(Date.parse(day) + n * DAY_MS).toISOString().slice(0, 10);
}

/**
 * Returns the first minute of a day. It uses a binary search, because a daylight saving time change can skip midnight.
 * @param {string} day
 * @param {string} timeZone
 */
function startOf(day, timeZone) {
  let before = (Date.parse(day) - DAY_MS) / 60e3, within = (Date.parse(day) + DAY_MS) / 60e3;
  while (within - before > 1) {
    const middle = Math.floor((before + within) / 2);
    if (dayOf(middle * 60e3, timeZone) < day) before = middle;
    else within = middle;
  }
  return within * 60e3;
}

/** @param {string} text */
function isDay(text) {
  return /^2\d{3}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text)) && addDays(text, 0) === text;
}

/**
 * Returns what is wrong with a choice, or "" if it is valid.
 * @param {Choice} choice
 */
export function periodError({ period, from, to }) {
  if (!PERIODS.some(([code]) => code === period)) return "The period in the URL is unknown. Select a period from the list.";
  if (period !== "custom") return "";
  if (!isDay(from) || !isDay(to)) return "The dates are invalid. Select the first and the last day of the period.";
  return from > to ? "The first day is after the last day. Select an earlier first day." : "";
}

/**
 * Returns the first day of a calendar period, and the day after its last day. Weeks start on Monday.
 * @param {Choice} choice
 * @param {string} today
 * @returns {[string, string]}
 */
function daysOf({ period, from, to }, today) {
  const monday = addDays(today, -((new Date(today).getUTCDay() + 6) % 7)), first = `${today.slice(0, 8)}01`;
  if (period === "week") return [addDays(monday, -7), monday];
  if (period === "month") return [`${addDays(first, -1).slice(0, 8)}01`, first];
  return [from, addDays(to, 1)];
}

/**
 * Returns the API parameters for a valid choice.
 * @param {Choice} choice
 * @param {number} now
 * @param {() => Promise<string>} loadTimeZone Called only if the period consists of whole days.
 * @returns {Promise<Record<string, string>>}
 */
export async function periodParameters(choice, now, loadTimeZone) {
  if (choice.period === DEFAULT_PERIOD) return {};
  const days = ROLLING_DAYS.get(choice.period);
  if (days) return { since: new Date(now - days * DAY_MS).toISOString() };
  const timeZone = await loadTimeZone(), [first, end] = daysOf(choice, dayOf(now, timeZone));
  return { since: new Date(startOf(first, timeZone)).toISOString(), until: new Date(startOf(end, timeZone)).toISOString() };
}
