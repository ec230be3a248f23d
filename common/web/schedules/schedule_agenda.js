/* Lists the final shifts day by day. On a narrow screen, this agenda replaces the timeline. */
import { now } from "../lib/clock.js";
import { icon } from "../lib/icons.js";
import { element } from "../lib/page.js";
import { clockText, dateText } from "./schedule_period.js";
import { overlaps, people, replacedText } from "./schedule_shifts.js";
import { miniTimeline } from "./schedule_timeline.js";
import { badge } from "../lib/ui.js";

/**
 * @param {import("./schedule_period.js").Span} s
 * @param {import("./schedule_period.js").Span} day
 * @param {string} zone
 */
function hours(s, day, zone) {
  if (s.from <= day.from && s.until >= day.until) return "All day";
  return `${clockText(Math.max(s.from, day.from), zone)}–${s.until >= day.until ? "24:00" : clockText(s.until, zone)}`;
}

/**
 * @param {import("./schedule_shifts.js").Shift[]} shifts
 * @param {import("./schedule_period.js").Period} period
 * @param {import("./schedule_timeline.js").Handlers} on
 */
export function agenda(shifts, { days, zone }, on) {
  const present = { from: now(), until: now() + 1 };
  return element("ol", { class: "agenda" }, ...days.map(day => {
    const isToday = overlaps(day, present);
    return element("li", { "data-key": String(day.local) },
      element("h3", {}, dateText(day.local), ...(isToday ? [" ", badge("Today", "info")] : [])),
      miniTimeline(shifts, { ...day, zone }),
      ...shifts.filter(s => overlaps(s, day)).map(s => {
        const e = element("button", { type: "button", id: `agenda-${day.local}-${s.from}`, ...(isToday && overlaps(s, present) ? { "aria-current": "time" } : {}) },
          element("span", { class: "soft" }, hours(s, day, zone)), element("span", {}, people(s), element("small", {}, replacedText(s))), icon("right"));
        e.addEventListener("click", () => on.shift(s, e.id));
        return e;
      }));
  }));
}
