/* The sortable tables of a report. */
import { formatCount, formatDuration } from "../lib/chart_scale.js";
import { element } from "../lib/page.js";
import { button, person, select, table } from "../lib/ui.js";

/**
 * @typedef {import("./reports.js").Report} Report
 * @typedef {import("./reports.js").Timings} Timings
 */
/**
 * @template Row
 * @typedef {import("../lib/ui.js").Column<Row> & {name: string, value: (row: Row) => string | number | null}} Column
 */

const FIRST_ROWS = 10, FIRST_CARDS = 5; // How many rows a table shows at first, on a wide and on a narrow screen.

/**
 * @template Row
 * @param {string} name
 * @param {(row: Row) => number} value
 * @returns {Column<Row>}
 */
function countColumn(name, value) {
  return { name, value, kind: "number", cell: row => formatCount(value(row)) };
}

/** @type {Column<Timings>[]} */
const TIMING_COLUMNS = /** @type {const} */ ([
  ["Acknowledge, median", "time_to_acknowledge", "median"], ["Acknowledge, p90", "time_to_acknowledge", "p90"],
  ["Resolve, median", "time_to_resolve", "median"], ["Resolve, p90", "time_to_resolve", "p90"],
]).map(([name, key, figure]) => ({ name, kind: "number duration", value: row => row[key][figure], cell: row => formatDuration(row[key][figure]) }));

/**
 * Returns the sorted rows. Rows without a value are last in both directions.
 * @template Row
 * @param {Row[]} rows
 * @param {Column<Row>} column
 * @param {boolean} ascending
 */
function sorted(rows, { value }, ascending) {
  return [...rows].sort((first, second) => {
    const a = value(first), b = value(second);
    if (a === null || b === null) return Number(a === null) - Number(b === null);
    return (ascending ? 1 : -1) * (typeof a === "number" && typeof b === "number" ? a - b : String(a).localeCompare(String(b)));
  });
}

/**
 * Creates a table that is sorted with its headers, or with a menu on a phone. At first it shows only the top rows.
 * @template Row
 * @param {string} id
 * @param {string} label
 * @param {Column<Row>[]} columns Numbers are first sorted in descending order, and other columns in ascending order.
 * @param {Row[]} rows
 * @param {string} sortBy The name of a column.
 * @returns {HTMLElement}
 */
function sortableTable(id, label, columns, rows, sortBy) {
  const box = element("div", { id, class: "report-table" });
  const first = matchMedia("(min-width: 60rem)").matches ? FIRST_ROWS : FIRST_CARDS;
  let reversed = false, limit = first;
  /** @type {(name: string, reverse: boolean, focusId: string) => void} */
  const sort = (name, reverse, focusId) => {
    [sortBy, reversed] = [name, reverse];
    render(focusId);
  };
  const toggleLimit = () => {
    limit = limit === first ? rows.length : first;
    render(`${id}-all`);
  };
  const render = (focusId = "") => {
    const column = columns.find(c => c.name === sortBy), ascending = !!column?.kind?.includes("number") === reversed;
    const grid = table(label, columns, (column ? sorted(rows, column, ascending) : rows).slice(0, limit));
    grid.querySelectorAll("th").forEach((th, i) => {
      const name = th.textContent || "", current = name === sortBy;
      if (current) th.setAttribute("aria-sort", ascending ? "ascending" : "descending");
      th.replaceChildren(button(name, () => sort(name, current && !reversed, `${id}-sort-${i}`), { shape: "up", attributes: { id: `${id}-sort-${i}` } }));
    });
    const menu = select(`${id}-order`, columns.map(({ name }) => [name, name]), sortBy);
    menu.addEventListener("change", () => sort(menu.value, false, menu.id));
    const more = button(limit === first ? `Show all ${formatCount(rows.length)}` : "Show fewer", toggleLimit, { attributes: { id: `${id}-all` } });
    box.replaceChildren(element("label", { class: "sort-menu" }, "Sort by", menu), grid, ...(rows.length > first ? [element("div", { class: "acts" }, more)] : []));
    if (focusId) document.getElementById(focusId)?.focus();
  };
  render();
  return box;
}

/** @param {Report["people"]} rows */
export function peopleTable(rows) {
  return sortableTable("report-people", "People", [
    { name: "Person", kind: "primary", value: p => p.user, cell: p => person(p.user) },
    { name: "Time zone", kind: "optional soft", value: p => p.time_zone, cell: p => p.time_zone },
    countColumn("Incidents", p => p.paged_incidents),
    countColumn("Night incidents", p => p.night_incidents),
    countColumn("Messages", p => p.messages),
    countColumn("Night messages", p => p.night_messages),
    countColumn("Wake-ups", p => p.wakeups),
    countColumn("Acknowledged", p => p.acknowledged),
    { name: "Hours on call", kind: "number", value: p => p.on_call_hours, cell: p => p.on_call_hours.toFixed(2) },
  ], rows, "Messages");
}

/**
 * @param {Report["teams"]} rows
 * @param {(team: string) => Node} teamLink
 */
export function teamTable(rows, teamLink) {
  return sortableTable("report-teams", "Teams", [
    { name: "Team", kind: "primary name", value: t => t.team, cell: t => teamLink(t.team) },
    countColumn("Incidents", t => t.incidents),
    countColumn("Messages", t => t.messages),
    countColumn("Wake-ups", t => t.wakeups),
    ...TIMING_COLUMNS,
  ], rows, "Incidents");
}

/**
 * @param {Report["alerts"]} rows
 * @param {(team: string) => Node} teamLink
 */
export function alertTable(rows, teamLink) {
  return sortableTable("report-alerts", "Noisiest alerts", [
    { name: "Alert", kind: "primary name", value: a => a.name, cell: a => a.name || "(no name)" },
    { name: "Team", kind: "wide", value: a => a.team, cell: a => a.team && teamLink(a.team) },
    countColumn("Times fired", a => a.incidents + a.flaps),
    countColumn("Incidents", a => a.incidents),
    countColumn("Flaps", a => a.flaps),
    countColumn("Messages", a => a.messages),
    countColumn("Night messages", a => a.night_messages),
  ], rows, "Times fired");
}

/**
 * Creates the text alternative to the charts over time.
 * @param {Report["series"]} rows
 * @param {(start: string) => string} title
 */
export function seriesTable(rows, title) {
  return sortableTable("report-series", "Figures over time", [
    { name: "Start", kind: "primary name", value: b => Date.parse(b.start), cell: b => title(b.start) },
    countColumn("Incidents", b => b.incidents),
    countColumn("High urgency", b => b.high_urgency),
    countColumn("Low urgency", b => b.low_urgency),
    countColumn("Messages", b => b.messages),
    ...TIMING_COLUMNS,
  ], rows, "Start");
}
