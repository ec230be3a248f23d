/* The form that hands over all of a user's shifts during an absence. */
import { now } from "../lib/clock.js";
import { displayName } from "../lib/names.js";
import { callApi, element } from "../lib/page.js";
import { previewWarnings, warningBanners } from "../schedules/schedule_groups.js";
import { DAY_MS, isoText, myZone, spanText, timeText, toInstant, toLocal } from "../schedules/schedule_period.js";
import { KEEP_OPEN, banner, button, dialog, field, select, sentence } from "../lib/ui.js";

/**
 * @typedef {import("../schedules/schedule_groups.js").Part & {candidates: string[], denied: string}} Suggestion
 * @typedef {{absence: import("../schedules/schedule_groups.js").Absence, overrides: Suggestion[], handoff?: string}} Plan
 */

const LENGTHS = Object.entries({ "1 day": 1, "1 week": 7, "2 weeks": 14 });

/** @type {(id: string, attributes: Record<string, string>) => HTMLInputElement} */
const input = (id, attributes) => /** @type {HTMLInputElement} */ (element("input", { id, autocomplete: "off", ...attributes }));
/** @type {(local: number) => string} */
const dayText = local => isoText(local).slice(0, 10);

/**
 * @param {Suggestion} shift Its `user` follows the selection.
 * @param {number} n
 * @param {() => void} onChange
 */
function shiftLine(shift, n, onChange) {
  const choice = select(`substitute-${n}`,
    [...shift.candidates.map(name => /** @type {[string, string]} */ ([name, displayName(name)])), ["", "No substitute"]], shift.user);
  choice.disabled = !!shift.denied;
  choice.addEventListener("change", () => {
    shift.user = choice.value;
    onChange();
  });
  const time = spanText({ from: Date.parse(shift.from), until: Date.parse(shift.until) }, myZone());
  return element("div", { class: "away-shift" }, element("label", { for: choice.id }, element("strong", {}, shift.schedule), element("small", {}, time)),
    choice, shift.denied && element("small", {}, sentence(shift.denied)));
}

/** @param {string} me */
export function openAway(me) {
  const zone = myZone(), today = dayText(toLocal(now(), zone));
  const user = input("away-user", { required: "", autocapitalize: "off", value: me }), comment = input("comment", { maxlength: "200" });
  const first = input("first-day", { type: "date", required: "", min: today, value: today });
  const last = input("last-day", { type: "date", required: "", min: today, value: dayText(Date.parse(today) + 6 * DAY_MS) });
  const shifts = element("div", { id: "away-shifts" });
  const warnings = element("div", { id: "warnings" });
  const untilHandoff = input("until-handoff", { type: "checkbox", checked: "" }), handoffText = element("span", {});
  const handoffChoice = element("label", { class: "choice", hidden: "" }, untilHandoff, handoffText);
  /** @type {Plan | undefined} */
  let plan;
  /** @type {string[] | undefined} The warnings about the current selection, once they are shown. */
  let shown;
  let days = 7, updates = 0;

  /** @type {(p: Plan) => {absence: Plan["absence"], overrides: import("../schedules/schedule_groups.js").Part[]}} */
  const request = p => ({ absence: { ...p.absence, comment: comment.value.trim() }, overrides: p.overrides.filter(o => o.user).map(o =>
    ({ schedule: o.schedule, user: o.user, instead_of: o.instead_of, from: o.from, until: o.until, comment: comment.value.trim() })) });
  /** @type {(found: string[] | undefined) => void} */
  const show = found => {
    shown = found;
    warnings.replaceChildren(...warningBanners(found ?? []));
    box.querySelector("#dialog-submit")?.replaceChildren(found?.length ? "Save anyway" : "Save");
  };
  const loadPlan = async () => {
    const [from, until] = [Date.parse(first.value), Date.parse(last.value) + DAY_MS];
    if (!(from < until)) throw new Error("Select a last day that is not before the first day");
    /** @type {(end: string) => Promise<Plan>} */
    const suggest = end => callApi(`api/v1/substitutes?${new URLSearchParams({ user: user.value.trim(),
      from: new Date(toInstant(from, zone)).toISOString(), until: end })}`);
    const wholeDays = await suggest(new Date(toInstant(until, zone)).toISOString()), { handoff } = wholeDays;
    return handoff && untilHandoff.checked ? { ...await suggest(handoff), handoff } : wholeDays;
  };
  /** @param {boolean} periodChanged */
  const update = async periodChanged => {
    const own = ++updates; // A response is ignored if the user has changed the form again.
    show(undefined);
    try {
      if (periodChanged) {
        plan = undefined;
        shifts.replaceChildren(element("p", { class: "soft" }, "Looking for shifts…"));
        /** @type {Plan} */
        const loaded = await loadPlan();
        if (own !== updates) return;
        plan = loaded;
        handoffChoice.hidden = !loaded.handoff;
        if (loaded.handoff) handoffText.textContent = `Stay away until the handoff on ${timeText(Date.parse(loaded.handoff), zone)}`;
        shifts.replaceChildren(...(loaded.overrides.length
          ? [element("h2", {}, "Shifts and substitutes"), ...loaded.overrides.map((shift, n) => shiftLine(shift, n, () => update(false)))]
          : [banner("info", `${loaded.absence.user} has no shifts in this period. Save the absence anyway, so that they are not suggested as a substitute.`)]));
      }
      const found = plan && await previewWarnings(request(plan));
      if (own === updates) show(found);
    } catch (e) {
      if (own === updates) (plan ? warnings : shifts).replaceChildren(banner("critical", sentence(e instanceof Error ? e.message : String(e))));
    }
  };
  /** @param {number} n */
  const setLength = n => {
    days = n;
    if (first.value) last.value = dayText(Date.parse(first.value) + (n - 1) * DAY_MS);
    update(true);
  };
  const save = async () => {
    if (!plan) throw new Error("Nothing was saved, because the shifts have not been loaded.");
    const body = request(plan), found = await previewWarnings(body);
    if (found.length <= (shown?.length ?? 0)) return callApi("api/v1/overrides", body);
    show(found);
    return KEEP_OPEN;
  };
  const box = dialog("I'm away", [
    element("div", { class: "fields" }, field("First day", first), field("Last day", last)),
    element("div", { class: "away-lengths", role: "group", "aria-label": "Length" },
      ...LENGTHS.map(([text, n]) => button(text, () => setLength(n), { attributes: { id: `days-${n}` } }))),
    handoffChoice, shifts, element("div", { class: "fields" }, field("Who is away", user), field("Comment (optional)", comment)),
    element("small", {}, `Days start at midnight in ${zone}.`), warnings], { text: "Save", run: save });
  first.addEventListener("change", () => setLength(days));
  last.addEventListener("change", () => {
    days = Math.max((Date.parse(last.value) - Date.parse(first.value)) / DAY_MS + 1, 1) || days;
    update(true);
  });
  untilHandoff.addEventListener("change", () => update(true));
  user.addEventListener("change", () => update(true));
  box.addEventListener("close", () => document.getElementById("away")?.focus({ preventScroll: true }));
  update(true);
}
