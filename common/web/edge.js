/* Edges serve this file in place of tier.js. */
export const edge = true;
