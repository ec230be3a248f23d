/* Line icons on a 24 by 24 grid. They are decorative, so every icon must be accompanied by text. */

const RING = "M12 3a9 9 0 1 0 0 18a9 9 0 1 0 0-18";
const PATHS = {
  home: "M4 11l8-7 8 7M6 10v10h4v-6h4v6h4V10",
  bell: "M5 17h14l-2-3v-4a5 5 0 0 0-10 0v4zM10 20.5h4",
  muted: "M5 17h12M17 12v-2a5 5 0 0 0-8-4M7 10v4l-2 3M10 20.5h4M4 4l16 16",
  pulse: "M3 12h4l3-7 4 14 3-7h4",
  warning: "M12 4L2.5 20h19zM12 10v4M12 17v.1",
  eye: "M2.5 12Q12 0 21.5 12Q12 24 2.5 12M12 10a2 2 0 1 0 0 4a2 2 0 1 0 0-4",
  check: "M5 13l4.5 4.5L19 7",
  done: `${RING}M8 12.5l3 3 5-6`,
  clock: `${RING}M12 7v5l3 2`,
  info: `${RING}M12 11v5M12 8v.1`,
  help: `${RING}M9.5 9.5a2.5 2.5 0 1 1 3.5 2.3q-1 .5-1 1.7M12 16.5v.1`,
  cross: "M6 6l12 12M18 6L6 18",
  plus: "M12 5v14M5 12h14",
  up: "M12 19V5M6 11l6-6 6 6",
  left: "M15 5l-7 7 7 7",
  right: "M9 5l7 7-7 7",
  search: "M10.5 4a6.5 6.5 0 1 0 0 13a6.5 6.5 0 1 0 0-13M15.5 15.5L20 20",
  people: "M9 4.5a3.5 3.5 0 1 0 0 7a3.5 3.5 0 1 0 0-7M3 20c0-7 12-7 12 0M16 5c4 1 4 5 0 6M18 15c2 1 3 3 3 5",
  contact: "M3 4h18v16H3zM14.5 10a2.5 2.5 0 1 1-5 0 2.5 2.5 0 0 1 5 0M7 20a5 4.5 0 0 1 10 0",
  user: "M16 8a4 4 0 1 1-8 0 4 4 0 0 1 8 0M4 21a8 6 0 0 1 16 0",
  calendar: "M4 6h16v14H4zM4 10h16M8 3.5v4M16 3.5v4",
  route: "M6 3v12a4 4 0 0 0 4 4h9M6 5a4 4 0 0 0 4 4h9M16 6l3 3-3 3M16 16l3 3-3 3",
  chart: "M4 4v16h16M9 16v-4M13.5 16V7M18 16v-6",
  server: "M4 4h16v6.5H4zM4 13.5h16V20H4zM8 7.2v.1M8 16.8v.1",
  history: "M4 12a8 8 0 1 1 2.5 5.8M4 12L2.5 9M4 12l3-2M12 8v4l3 2",
  shield: "M12 3l8 3c0 8-2 12-8 15-6-3-8-7-8-15zM9 11.5l2.2 2.2L15 9.5",
  gauge: "M5 19a9 9 0 1 1 14 0zM12 14l4-5",
  note: "M4 5h16v11H10l-4 4v-4H4z",
  send: "M21 3L3 10l7 4 4 7zM10 14l5-5",
  download: "M12 4v11M7 11l5 5 5-5M5 20h14",
  lock: "M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3",
};

/** @typedef {keyof typeof PATHS} IconName */

/**
 * Creates an SVG element. Strings become text nodes.
 * @param {string} name
 * @param {Record<string, string | number>} attributes
 * @param {...(Node | string)} children
 * @returns {SVGElement}
 */
export function svg(name, attributes, ...children) {
  const e = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) e.setAttribute(key, String(value));
  e.append(...children);
  return e;
}

/**
 * @param {IconName} name
 * @returns {SVGElement}
 */
export function icon(name) {
  return svg("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" }, svg("path", { d: PATHS[name] }));
}
