/* Formats times as ages or in the user's time zone. UTC is shown alongside, as a common reference with colleagues in
 * other zones. */
import * as clocks from "./clock.js";
import { DATE, TIME, formatDate } from "./date_format.js";
import { element } from "./page.js";

/** @type {Intl.DateTimeFormatOptions} */
const DAY = { weekday: "short", ...DATE };
const HALF_YEAR_MS = 182 * 86_400_000; // A reader takes a date without a year for the nearest one.

/**
 * @param {Date} date
 * @param {Date} now
 * @returns {string}
 */
function clock(date, now) {
  if (date.toDateString() === now.toDateString()) return formatDate(date, TIME);
  return formatDate(date, { ...DAY, ...TIME, ...(Math.abs(date.getTime() - now.getTime()) > HALF_YEAR_MS ? { year: "numeric" } : {}) });
}

/**
 * Formats a time like "09:23 (08:23 UTC)".
 * @param {string} time
 * @returns {HTMLElement}
 */
export function when(time) {
  const date = new Date(time), now = new Date();
  if (Number.isNaN(date.getTime())) return element("time", {}, time && "invalid time");
  const exact = `${date.toISOString().replace("T", " ").slice(0, 19)} UTC`;
  if (!date.getTimezoneOffset()) return element("time", { datetime: time, title: exact }, `${clock(date, now)} UTC`);
  return element("time", { datetime: time, title: exact }, clock(date, now), element("small", {}, ` (${date.toISOString().slice(11, 16)} UTC)`));
}

/**
 * Formats the distance between now and a past or future time, such as "12 min".
 * @param {string} time
 * @returns {string}
 */
export function timeDistance(time) {
  const seconds = Math.round(Math.abs(clocks.now() - Date.parse(time)) / 1000);
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86400) return `${Math.floor(seconds / 3600)} h ${Math.floor((seconds % 3600) / 60)} min`;
  const days = Math.floor(seconds / 86400);
  return days === 1 ? "1 day" : `${days} days`;
}

/**
 * Renders a time's age for lists, with the exact time in a tooltip.
 * @param {string} time
 * @returns {HTMLElement}
 */
export function age(time) {
  const date = new Date(time);
  const title = Number.isNaN(date.getTime()) ? "" : `${formatDate(date, { ...DAY, ...TIME })} · ${date.toISOString().replace("T", " ").slice(0, 19)} UTC`;
  return element("time", { class: "age", datetime: time, title }, timeDistance(time));
}

/**
 * Renders a time to the second, in the user's time zone.
 * @param {string} time
 * @returns {HTMLElement}
 */
export function exact(time) {
  const date = new Date(time), today = date.toDateString() === new Date().toDateString();
  if (Number.isNaN(date.getTime())) return element("time", {}, time && "invalid time");
  return element("time", { datetime: time, title: `${date.toISOString().replace("T", " ").slice(0, 19)} UTC` },
    formatDate(date, { ...(today ? {} : DAY), ...TIME, second: "2-digit" }));
}
