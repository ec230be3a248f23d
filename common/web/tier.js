/* Identifies the tier that serves the interface. Edges serve edge.js in place of this file. */
export const edge = false;
