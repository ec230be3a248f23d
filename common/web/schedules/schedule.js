/* The view of one schedule. The URL holds the period ("range" and "date"), the time zone ("zone") and, for narrow screens,
 * the layout ("layout"). */
import { now } from "../lib/clock.js";
import { editButtons, editNotes, loadEditing } from "../editors/editor.js";
import { rotationForm } from "../editors/editor_rotation.js";
import { icon } from "../lib/icons.js";
import { callApi, element } from "../lib/page.js";
import { absenceBanners, absencePanels } from "./schedule_absences.js";
import { agenda } from "./schedule_agenda.js";
import { openCalendar, openOverride, openShift } from "./schedule_dialogs.js";
import { knownZone, myZone, periodOf, periodText, spanText, timelineQuery } from "./schedule_period.js";
import { coverageText, inColorsOf, namesText, onCallNext, onCallNow, overlaps, schedulePath, teamLinks, withInstants } from "./schedule_shifts.js";
import { timeline } from "./schedule_timeline.js";
import { badge, banner, button, emptyState, heading, panel, person, table } from "../lib/ui.js";

/**
 * @typedef {import("./schedule_shifts.js").Schedule} Schedule
 * @typedef {import("./schedule_shifts.js").Override} Override
 * @typedef {import("./schedule_period.js").Period} Period
 * @typedef {Override & {parts: Override[]}} Entry A single override, or the overrides of a swap or an absence.
 */

const OVERRIDES_LISTED_MAX = 100;
/** @type {Map<string, string>} The time zone of each schedule that has been loaded. */
const zones = new Map();

/**
 * Loads the selected period. In the schedule's time zone, the period depends on the response, so the first load can take
 * two requests.
 * @param {string} name
 * @param {URLSearchParams} asked
 * @returns {Promise<{s: Schedule, period: Period}>}
 */
async function load(name, asked, mayRepeat = true) {
  const zone = () => (asked.get("zone") === "schedule" && zones.get(name)) || myZone();
  const period = periodOf(asked.get("range"), asked.get("date"), zone(), now());
  /** @type {Schedule} */
  const s = await callApi(`${schedulePath(name)}?${timelineQuery(period)}`);
  zones.set(name, knownZone(s.time_zone));
  return mayRepeat && zone() !== period.zone ? load(name, asked, false) : { s, period };
}

/**
 * @param {Schedule} s
 * @param {Period} period
 * @param {URLSearchParams} asked
 */
function toolbar(s, period, asked) {
  /** @type {(id: string, key: string, value: string, attributes: Record<string, string>, content: Node | string) => HTMLElement} */
  const link = (id, key, value, attributes, content) => {
    const query = new URLSearchParams(asked);
    if (value) query.set(key, value);
    else query.delete(key);
    return element("a", { id, href: `#/schedules/${encodeURIComponent(s.name)}?${query}`.replace(/\?$/, ""), ...attributes }, content);
  };
  /** @type {(label: string, key: string, links: HTMLElement[]) => HTMLElement} */
  const group = (label, key, links) => element("div", { class: `switch of-${key}`, role: "group", "aria-label": label }, ...links);
  /** @type {(label: string, key: string, options: Record<string, string>, current: string) => HTMLElement} */
  const choice = (label, key, options, current) => group(label, key, Object.entries(options).map(([value, text]) =>
    link(`${key}-${value}`, key, ["week", "mine", "agenda"].includes(value) ? "" : value, value === current ? { "aria-current": "true" } : {}, text)));
  return element("div", { class: "period-bar" },
    group("Period", "date", [link("previous", "date", period.previous, { "aria-label": `Previous ${period.range}` }, icon("left")),
      link("today", "date", "", {}, "Today"), link("next", "date", period.next, { "aria-label": `Next ${period.range}` }, icon("right"))]),
    element("h2", {}, periodText(period), element("small", {}, period.zone)),
    choice("Range", "range", { day: "Day", week: "Week", month: "Month" }, period.range),
    choice("Time zone", "zone", { mine: "My time", schedule: "Schedule time" }, asked.get("zone") === "schedule" ? "schedule" : "mine"),
    choice("Layout", "layout", { agenda: "Agenda", timeline: "Layers" }, asked.get("layout") === "timeline" ? "timeline" : "agenda"));
}

/** @param {Override} o */
function status(o) {
  if (o.removed_users) return badge("No effect: user removed", "warning", "warning");
  if (o.until <= now()) return badge("Ended", "neutral", "check");
  return o.from <= now() ? badge("Active", "fine", "done") : badge("Upcoming", "info", "clock");
}

/**
 * @param {Schedule} s
 * @param {Override[]} all
 * @param {string} zone
 */
function overridesPanel(s, all, zone) {
  if (!all.length) return panel("Overrides", [emptyState("calendar", "No overrides", "Select a shift to cover it or to swap it with another shift.")]);
  /** @type {Map<string, Entry>} */
  const groups = new Map();
  for (const o of all) groups.set(o.group || o.id, { ...o, parts: [...groups.get(o.group || o.id)?.parts ?? [], o] });
  const entries = [...groups.values()].map(e => ({ ...e, from: Math.min(...e.parts.map(o => o.from)), until: Math.max(...e.parts.map(o => o.until)) }));
  /** @type {(e: Entry) => HTMLElement | string} */
  const cancel = e => e.until <= now() ? "" : button("Cancel", () => openOverride(s, e, zone, `cancel-${e.id}`),
    { denied: s.denied.override, attributes: { id: `cancel-${e.id}`, class: "cancel", "aria-label": `Cancel the override by ${e.user}` } });
  /** @type {(o: Override) => HTMLElement} */
  const coverage = o => element("div", {}, person(o.user), element("span", { class: "soft" }, ` ${coverageText(o)}`));
  return panel("Overrides", [table("Overrides", [
    { name: "User", kind: "primary", cell: e => e.parts.map(coverage) },
    { name: "Time", kind: "wide bare", cell: e => e.parts.map(o => element("div", {}, spanText(o, zone))) },
    { name: "Comment", kind: "wide bare", cell: e => e.comment && element("bdi", {}, e.comment) },
    { name: "Created by", kind: "wide", cell: e => e.by },
    { name: "Status", kind: "bare", cell: e => status(e.parts.find(o => o.removed_users) ?? e.parts.find(o => o.until > now()) ?? e) },
    { name: element("span", { class: "unseen" }, "Actions"), kind: "number", cell: cancel },
  ], entries.slice(0, OVERRIDES_LISTED_MAX), e => ({ "data-key": e.id }))],
  entries.length > OVERRIDES_LISTED_MAX ? element("small", {}, `Showing the first ${OVERRIDES_LISTED_MAX} of ${entries.length}`) : "");
}

/**
 * @param {string} name
 * @param {URLSearchParams} asked
 * @returns {Promise<Node[]>}
 */
export async function schedule(name, asked) {
  const { s, period } = await load(name, asked), { zone } = period;
  const editing = await loadEditing(s, "schedule", "layers");
  const overrides = withInstants(s.overrides).filter(o => !o.cancelled && (o.until > now() || overlaps(o, period))).sort((a, b) => a.from - b.from);
  /** @type {import("./schedule_timeline.js").Handlers} */
  const on = { shift: (shift, opener) => openShift(s, shift, zone, opener), override: (o, opener) => openOverride(s, o, zone, opener) };
  /** @type {(id: string, label: string, content: Node[]) => HTMLElement} */
  const tile = (id, label, content) => element("div", { id, class: "stat on-call" }, element("span", {}, label), element("div", {}, ...content));
  document.title = name;
  return inColorsOf(s, () => [
    heading(name, { parent: ["Schedules", "#/schedules"], news: `On call now: ${namesText(s)}`,
      about: [...teamLinks(s), ` · Time zone: ${s.time_zone || "UTC"}`],
      actions: [button("Calendar URL", () => openCalendar(name), { shape: "calendar", attributes: { id: "calendar", "aria-haspopup": "dialog" } }),
        ...editButtons(editing, "Edit rotation", `Edit the rotation of ${name}`, (setting, events) => rotationForm(s.time_zone, setting, events)),
        button("Add override", () => openShift(s, undefined, zone, "add-override"),
          { shape: "plus", denied: s.denied.override, attributes: { id: "add-override", class: "first", "aria-keyshortcuts": "n" } })] }),
    ...editNotes(editing, "the rotation"),
    element("div", { class: "stats" }, tile("on-call-now", "On call now", onCallNow(s, zone)), tile("on-call-next", "Next", onCallNext(s, zone))),
    ...(s.pending_changes ?? []).map(text => banner("info", text)),
    ...absenceBanners(s, zone),
    ...([s, ...s.layers].some(row => row.truncated)
      ? [banner("warning", "This period has too many shifts to show them all. Select a shorter range to see the rest.")] : []),
    element("section", { id: "shifts", class: `panel${asked.get("layout") === "timeline" ? "" : " as-agenda"}` },
      toolbar(s, period, asked), timeline(s, overrides, period, on), agenda(withInstants(s.shifts), period, on)),
    overridesPanel(s, overrides, zone),
    ...absencePanels(s, zone),
  ]);
}
