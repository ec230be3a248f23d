/* Tracks the node's clock. Silences start and end by that clock, so times and ages are computed from it even if the
 * browser's clock is wrong. */

const TOLERANCE_MS = 5000; // Smaller differences are ignored, because they may be network delay.

let skewMs = 0;

/**
 * Returns the current time on the node's clock.
 * @returns {number} Milliseconds since the epoch.
 */
export function now() {
  return Date.now() - skewMs;
}

/**
 * Returns how many milliseconds the browser's clock is ahead of the node's.
 * @returns {number}
 */
export function skew() {
  return skewMs;
}

/**
 * Updates the clock offset from a response.
 * @param {Response} response Its Date header comes from the node or from a proxy in front of it.
 */
export function updateSkew(response) {
  const off = Date.now() - Date.parse(response.headers.get("Date") || "");
  skewMs = Math.abs(off) > TOLERANCE_MS ? off : 0;
}
