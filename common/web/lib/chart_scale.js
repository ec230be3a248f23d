/* Chooses the ticks of a chart's axes, and formats the figures. */

/** @typedef {{ticks: number[], top: number, label: (value: number) => string}} Scale The first tick is 0 and the last is `top`. */

const MAX_INTERVALS = 5;
const MINUTE = 60, HOUR = 3600, DAY = 86400;
const DURATION_STEPS = [1, 2, 5, 10, 15, 30, ...[1, 2, 5, 10, 15, 30].map(n => n * MINUTE), ...[1, 2, 3, 6, 12].map(n => n * HOUR)];
export const NO_VALUE = "–";

/** @param {number} n */
export function formatCount(n) {
  return n.toLocaleString("en-US");
}

/**
 * Formats a duration with at most two units, such as "3 min 20 s".
 * @param {number | null} seconds
 * @returns {string}
 */
export function formatDuration(seconds) {
  if (seconds === null) return NO_VALUE;
  const whole = Math.round(seconds);
  if (whole < MINUTE) return `${whole} s`;
  /** @type {[number, string, number, string]} */
  const [large, largeName, small, smallName] = whole < HOUR ? [MINUTE, "min", 1, "s"] : whole < DAY ? [HOUR, "h", MINUTE, "min"] : [DAY, "d", HOUR, "h"];
  const rest = Math.floor(whole % large / small);
  return `${Math.floor(whole / large)} ${largeName}${rest ? ` ${rest} ${smallName}` : ""}`;
}

/**
 * Returns the smallest of 1, 2, 5, 10, 20 and so on that covers `max` in a few intervals.
 * @param {number} max
 */
function roundStep(max) {
  const least = Math.max(1, max / MAX_INTERVALS), power = 10 ** Math.floor(Math.log10(least));
  return power * ([1, 2, 5].find(factor => factor * power >= least) || 10);
}

/**
 * @param {number} max
 * @param {number} step
 * @param {Scale["label"]} label
 * @returns {Scale}
 */
function scale(max, step, label) {
  const intervals = Math.max(1, Math.ceil(max / step));
  return { ticks: Array.from({ length: intervals + 1 }, (_, i) => i * step), top: intervals * step, label };
}

/** @param {number} max */
export function countScale(max) {
  return scale(max, roundStep(max), n => n >= 10000 ? `${n / 1000}k` : formatCount(n));
}

/**
 * Returns a scale whose ticks all use the same unit.
 * @param {number} max In seconds.
 */
export function durationScale(max) {
  const step = DURATION_STEPS.find(s => s * MAX_INTERVALS >= max) || roundStep(max / DAY) * DAY;
  /** @type {[number, string]} */
  const [unit, name] = step < MINUTE ? [1, "s"] : step < HOUR ? [MINUTE, "min"] : step < DAY ? [HOUR, "h"] : [DAY, "d"];
  return scale(max, step, seconds => seconds ? `${seconds / unit} ${name}` : "0");
}
