/* The list of schedules, with who is on call and a small timeline of the coming week. */
import { now } from "../lib/clock.js";
import { callApi, element } from "../lib/page.js";
import { myZone, periodOf, timelineQuery } from "./schedule_period.js";
import { inColorsOf, onCallNext, onCallNow, teamLinks, withInstants } from "./schedule_shifts.js";
import { axis, miniTimeline } from "./schedule_timeline.js";
import { emptyState, heading, searchBox, table } from "../lib/ui.js";

const PAGE_SIZE = 25; // The node returns this many timelines for one request.

/** @type {(search: string, offset: number) => string} */
const address = (search, offset) => `#/schedules?${new URLSearchParams({ ...(search ? { search } : {}), ...(offset ? { offset: String(offset) } : {}) })}`;

/** @param {string} search */
function searchForm(search) {
  const input = /** @type {HTMLInputElement} */ (element("input",
    { id: "filter", type: "search", value: search, placeholder: "Search schedules", "aria-label": "Search schedules", autocapitalize: "off" }));
  const form = element("form", { role: "search", class: "schedule-search" }, searchBox(input));
  form.addEventListener("submit", event => {
    event.preventDefault();
    location.hash = address(input.value.trim(), 0);
  });
  return form;
}

/**
 * @param {string} search
 * @param {number} offset
 * @param {number} total
 */
function pager(search, offset, total) {
  /** @type {(text: string, to: number) => HTMLElement} */
  const link = (text, to) => element("a", { class: "button", href: address(search, to) }, text);
  return element("div", { class: "acts" }, element("span", { class: "soft" }, `${offset + 1}–${Math.min(offset + PAGE_SIZE, total)} of ${total}`),
    offset ? link("Previous", Math.max(offset - PAGE_SIZE, 0)) : "", offset + PAGE_SIZE < total ? link("Next", offset + PAGE_SIZE) : "");
}

/**
 * @param {import("./schedule_shifts.js").Overview[]} all
 * @param {import("./schedule_period.js").Period} week
 */
function scheduleTable(all, week) {
  /** @type {(content: Node[]) => HTMLElement} */
  const stacked = content => element("div", { class: "on-call" }, ...content);
  return element("div", { class: "schedule-list" }, table("Schedules", [
    { name: "Schedule", kind: "primary", cell: s => [element("a", { class: "name", href: `#/schedules/${encodeURIComponent(s.name)}` }, s.name),
      element("small", {}, ...teamLinks(s))] },
    { name: "On call now", kind: "half", cell: s => stacked(inColorsOf(s, () => onCallNow(s, week.zone))) },
    { name: "Next", kind: "half", cell: s => stacked(inColorsOf(s, () => onCallNext(s, week.zone))) },
    { name: element("div", {}, element("span", { class: "unseen" }, "Next 7 days"), axis(week)), kind: "wide week",
      cell: s => [axis(week), inColorsOf(s, () => miniTimeline(withInstants(s.shifts), week)),
        s.truncated ? element("small", {}, "Open the schedule to see all shifts.") : ""] },
  ], all, s => ({ "data-key": s.name })));
}

/**
 * @param {URLSearchParams} asked
 * @returns {Promise<Node[]>}
 */
export async function schedules(asked) {
  const search = asked.get("search") || "", offset = Math.max(Math.trunc(Number(asked.get("offset"))) || 0, 0), week = periodOf("week", null, myZone(), now());
  /** @type {{schedules: import("./schedule_shifts.js").Overview[], total: number}} */
  const { schedules: all, total } = await callApi(`api/v1/schedules?${timelineQuery(week)}&${new URLSearchParams({ search, offset: String(offset) })}`);
  document.title = "Schedules";
  if (!total && !search) {
    return [heading("Schedules"), emptyState("calendar", "No schedules", "To create an on-call schedule, add it to the schedules section of global.yml.")];
  }
  return [
    heading("Schedules", { about: [`Times are in ${week.zone}.`], actions: [searchForm(search)] }),
    all.length ? scheduleTable(all, week) : emptyState("search", "No matching schedules", element("a", { href: "#/schedules" }, "Show all schedules")),
    ...(all.length && total > all.length ? [pager(search, offset, total)] : []),
  ];
}
