/* The one format for dates and times, such as "Mon 4 Jan 2027 09:00". Pages and their links use the same format, so it
 * does not depend on the browser's language. */

/** @type {Intl.DateTimeFormatOptions} */
export const DATE = { day: "numeric", month: "short" };
/** @type {Intl.DateTimeFormatOptions} */
export const TIME = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" };

/** @type {Map<string, Intl.DateTimeFormat>} Creating a formatter is slow, and a view can have a thousand times. */
const formatters = new Map();

/**
 * @param {Date | number} time
 * @param {Intl.DateTimeFormatOptions} options The parts to show, and the time zone if it is not the browser's.
 * @returns {string}
 */
export function formatDate(time, options) {
  // The key includes the browser's offset, because a formatter keeps its zone when a laptop moves to another one.
  const key = JSON.stringify([options, new Date().getTimezoneOffset()]);
  const formatter = formatters.get(key) || new Intl.DateTimeFormat("en-US", options);
  formatters.set(key, formatter);
  const { weekday, day, month, year, hour, minute, second } = Object.fromEntries(formatter.formatToParts(time).map(part => [part.type, part.value]));
  return [weekday, day, month, year, [hour, minute, second].filter(Boolean).join(":")].filter(Boolean).join(" ");
}
