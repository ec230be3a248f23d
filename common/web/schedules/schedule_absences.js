/* The absences of a schedule's users, and the warnings about their shifts that have no substitute. */
import { element } from "../lib/page.js";
import { openGroupById } from "./schedule_dialogs.js";
import { spanText } from "./schedule_period.js";
import { withInstants } from "./schedule_shifts.js";
import { badge, banner, button, panel, person, table } from "../lib/ui.js";

/** @typedef {import("./schedule_shifts.js").Schedule} Schedule */

/**
 * @param {Schedule} s
 * @param {string} zone
 */
export function absenceBanners({ absences }, zone) {
  return absences.flatMap(({ user, on_call: shifts }) => withInstants(shifts.slice(0, 1)).map(first => banner("warning",
    `Warning: ${user} is away but on call: ${spanText(first, zone)}${shifts.length > 1 ? ` (and ${shifts.length - 1} more)` : ""}. Add an override.`)));
}

/**
 * @param {Schedule} s
 * @param {string} zone
 */
export function absencePanels(s, zone) {
  const { absences, absences_truncated: truncated } = s;
  if (!absences.length) return [];
  return [panel("Absences", [table("Absences", [
    { name: "User", kind: "primary", cell: a => person(a.user) },
    { name: "Time", kind: "wide bare", cell: a => spanText(a, zone) },
    { name: "Status", kind: "bare", cell: a => a.on_call.length ? badge("Still on call", "warning", "warning") : badge("Not on call", "fine", "check") },
    { name: element("span", { class: "unseen" }, "Actions"), kind: "number", cell: a => button("Details", () => openGroupById(s, a.id, zone, `absence-${a.id}`),
      { attributes: { id: `absence-${a.id}`, "aria-haspopup": "dialog", "aria-label": `Details of the absence of ${a.user}` } }) },
  ], withInstants(absences).sort((a, b) => a.from - b.from), a => ({ "data-key": a.id }))],
  truncated ? element("small", {}, "There are too many to check them all") : "")];
}
