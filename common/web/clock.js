/* Tracks the node's clock. Silences start and end by that clock, so times and ages are computed from it even if the
 * browser's clock is wrong. */

const FEW_MS = 5000; // Smaller differences are ignored, because they may be network delay.

let ahead = 0;

/**
 * Returns the current time on the node's clock.
 * @returns {number} Milliseconds since the epoch.
 */
export function now() {
  return Date.now() - ahead;
}

/**
 * Returns how many milliseconds the browser's clock is ahead of the node's.
 * @returns {number}
 */
export function skew() {
  return ahead;
}

/**
 * Updates the clock offset from a response.
 * @param {Response} answer Its Date header comes from the node or from a proxy in front of it.
 */
export function compare(answer) {
  const off = Date.now() - Date.parse(answer.headers.get("Date") || "");
  ahead = Math.abs(off) > FEW_MS ? off : 0;
}
