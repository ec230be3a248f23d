/* The fields that limit a layer of a rotation to certain days and hours. */
import { checkbox, iconButton, input } from "./editor_fields.js";
import { element } from "../lib/page.js";
import { button, field } from "../lib/ui.js";

/**
 * @typedef {import("./editor.js").Events} Events
 * @typedef {{start_time: string, end_time: string}} Hours
 * @typedef {{weekdays?: string[], times?: Hours[]}} Interval
 */

const DAYS = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];

/** @param {string} range A day, or two days with a colon between them. */
function daysIn(range) {
  const [first = "", last = first] = range.toLowerCase().split(":");
  return DAYS.slice(DAYS.indexOf(first), DAYS.indexOf(last) + 1);
}

/**
 * @param {Interval} interval
 * @param {string} id
 * @param {Events} on
 */
function dayBoxes(interval, id, on) {
  const days = () => interval.weekdays?.flatMap(daysIn) ?? DAYS;
  return element("div", { class: "weekdays", role: "group", "aria-label": "Days" }, ...[...DAYS.slice(1), "sunday"].map(day =>
    checkbox(`${id}-${day}`, day.slice(0, 3), days().includes(day), checked => {
      interval.weekdays = DAYS.filter(other => other === day ? checked : days().includes(other));
    }, on)));
}

/**
 * A time field cannot show 24:00, so an end of 00:00 stands for it.
 * @param {Interval} interval
 * @param {string} id
 * @param {Events} on
 */
function hourFields(interval, id, on) {
  const times = interval.times ?? [{ start_time: "00:00", end_time: "24:00" }];
  return times.map((hours, n) => {
    const type = /^\d\d:\d\d$/.test(hours.start_time) ? "time" : "text"; // A range can also name days, as in "friday 18:00".
    /** @type {(label: string, key: keyof Hours, midnight: string) => HTMLElement} */
    const time = (label, key, midnight) => field(label, input(`${id}-${n}-${key}`, { type, required: "", value: hours[key].replace(midnight, "00:00") },
      text => {
        hours[key] = text.replace("00:00", midnight);
        interval.times = times;
      }, on));
    return element("div", { class: "fields" }, time("From", "start_time", "00:00"), time("Until", "end_time", type === "time" ? "24:00" : "00:00"));
  });
}

/**
 * @param {{time_intervals?: Interval[]}} layer
 * @param {string} id
 * @param {Events} on
 */
export function activeHours(layer, id, on) {
  const all = layer.time_intervals ?? [];
  /** @param {Interval[]} intervals */
  const replace = intervals => {
    if (intervals.length) layer.time_intervals = intervals;
    else delete layer.time_intervals;
    on.redraw(`${id}-add`);
  };
  /** @type {(interval: Interval, n: number) => HTMLElement} */
  const period = (interval, n) => element("div", { class: "active-hours" },
    element("div", { class: "editor-row" }, element("h3", {}, n ? "Also active on" : "Active only on"),
      iconButton(`${id}-${n}-remove`, "Remove these hours", "cross", () => replace(all.filter(other => other !== interval)))),
    interval.times?.some(hours => /[a-z]/i.test(hours.start_time)) ? "" : dayBoxes(interval, `${id}-${n}`, on),
    ...hourFields(interval, `${id}-${n}`, on),
    ...Object.entries(interval).filter(([key]) => !["weekdays", "times"].includes(key)).map(([key, value]) =>
      element("p", { class: "soft" }, `This setting is kept: ${key}: ${[value].flat().join(", ")}`)));
  return [...all.map(period), button(all.length ? "Add hours" : "Limit hours",
    () => replace([...all, { weekdays: ["monday:friday"], times: [{ start_time: "09:00", end_time: "17:00" }] }]), { shape: "clock", attributes: { id: `${id}-add` } })];
}
