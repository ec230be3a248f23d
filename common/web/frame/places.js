// The scroll position of each URL at the time the user left it.

/** @type {Map<string, number>} */
export const scrollPositions = new Map();

/**
 * The URL fragment of the view that is displayed.
 * @type {{shown?: string}}
 */
export const view = {};

/** Returns true if the displayed view matches the current URL. */
export function isCurrent() {
  return view.shown === location.hash;
}
