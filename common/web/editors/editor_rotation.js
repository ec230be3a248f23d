/* The form for the layers of a schedule. */
import { now } from "../lib/clock.js";
import { checkbox, durationField, input, itemButtons } from "./editor_fields.js";
import { activeHours } from "./editor_hours.js";
import { element } from "../lib/page.js";
import { matchingPeople } from "../lib/people_search.js";
import { DAY_MS, isoText, knownZone, toLocal } from "../schedules/schedule_period.js";
import { badge, banner, button, field, person, searchBox, select } from "../lib/ui.js";

/**
 * @typedef {import("./editor.js").Events} Events
 * @typedef {{users: (string | string[])[], start?: string, end?: string, every?: string, advance?: string, joins?: Record<string, string>,
 *   leaves?: Record<string, string>, time_intervals?: import("./editor_hours.js").Interval[]}} Layer
 * @typedef {{names: string[], isCurrent?: boolean}} Turn
 * @typedef {{layer: Layer, turns: Turn[], origin: number | null}} Draft `origin` is the position that the layer had when it was loaded.
 */

const UNITS = { h: "hours", d: "days", w: "weeks", mo: "months" };
const DATE_KEYS = /** @type {const} */ (["joins", "leaves"]);

/**
 * Returns the most recent Monday at 09:00, as the start of a new rotation.
 * @param {string} zone
 */
function usualStart(zone) {
  const local = toLocal(now(), zone) - DAY_MS * 9 / 24;
  return `${isoText(local - (new Date(local).getUTCDay() + 6) % 7 * DAY_MS).slice(0, 10)} 09:00`;
}

/**
 * Removes the dates of users who are no longer listed.
 * @param {Draft} draft
 */
function dropUnusedDates({ layer, turns }) {
  for (const key of DATE_KEYS) {
    const used = Object.entries(layer[key] ?? {}).filter(([name]) => turns.some(turn => turn.names.includes(name)));
    if (used.length) layer[key] = Object.fromEntries(used);
    else delete layer[key];
  }
}

/**
 * A person with a `leaves` date is still listed, and returns to the same position.
 * @param {Layer} layer
 * @param {Turn[]} turns
 * @param {string} name
 * @param {string} zone
 */
function addPerson(layer, turns, name, zone) {
  const left = layer.leaves?.[name];
  if (typeof left === "string") {
    if (String(layer.joins?.[name] ?? "") > left) delete layer.joins?.[name]; // The person was only taking a break.
    delete layer.leaves?.[name];
  } else {
    turns.push({ names: [name] });
  }
  layer.start ??= usualStart(zone);
}

/**
 * People who are not in the layer, or who leave it, come first. Enter adds the first match.
 * @param {string} id
 * @param {string[]} names
 * @param {Pick<Draft, "layer" | "turns">} draft
 * @param {(name: string) => void} add
 */
function personSearch(id, names, { layer, turns }, add) {
  const listed = new Set(turns.flatMap(turn => turn.names).filter(name => !Object.hasOwn(layer.leaves ?? {}, name)));
  const search = /** @type {HTMLInputElement} */ (element("input",
    { id, type: "search", placeholder: "Add a person", "aria-label": "Add a person", autocomplete: "off", autocapitalize: "off" }));
  const matches = matchingPeople(search, [...names].sort((a, b) => Number(listed.has(a)) - Number(listed.has(b))), add);
  search.addEventListener("keydown", event => {
    if (event.key !== "Enter" || event.isComposing) return;
    event.preventDefault();
    if (search.value.trim()) matches.querySelector("button")?.click();
  });
  return [searchBox(search), matches];
}

/**
 * @param {{choice: string, date: string}} timing
 * @param {Events} on
 */
function timingFields(timing, on) {
  const choices = { "next-handoff": "At the next handoff", now: "Now", date: "On a date" };
  const menu = select("effective", Object.entries(choices), timing.choice);
  const date = input("effective-date", { type: "date", required: "", value: timing.date }, text => { timing.date = text; }, on);
  menu.addEventListener("change", () => {
    timing.choice = menu.value;
    on.redraw(menu.id);
  });
  return [field("Takes effect", menu), timing.choice === "date" ? field("Date", date, "The change starts at the first handoff on or after this date.") : ""];
}

/**
 * @param {Turn} turn
 * @param {Layer} layer
 */
function turnText({ names, isCurrent }, layer) {
  /** @param {string} name */
  const dates = name => DATE_KEYS.filter(key => Object.hasOwn(layer[key] ?? {}, name))
    .map(key => element("small", {}, `${key === "joins" ? "from" : "until"} ${layer[key]?.[name]}`));
  return element("div", { class: "recipients" }, ...names.flatMap(name => [person(name), ...dates(name)]), names.length ? "" : "No one",
    isCurrent ? badge("Current shift", "fine") : "");
}

/**
 * @param {Layer} layer
 * @param {string} id
 * @param {Events} on
 */
function timeFields(layer, id, on) {
  /** @type {(label: string, key: "start" | "end") => HTMLElement} */
  const time = (label, key) => field(label, input(`${id}-${key}`,
    { type: "datetime-local", value: (layer[key] ?? "").replace(/^[\d-]+$/, "$& 00:00").replace(" ", "T") }, text => {
      if (text) layer[key] = text.replace("T", " ");
      else delete layer[key];
    }, on));
  return [
    durationField(`${id}-every`, "Shift length", layer.every ?? "1w", UNITS, text => { layer.every = text; }, on),
    element("div", { class: "fields dates" }, time("First handoff", "start"), time("End (optional)", "end")),
    ...activeHours(layer, `${id}-hours`, on),
    layer.time_intervals ? checkbox(`${id}-advance`, "Count only shifts with active hours", layer.advance === "when_active",
      checked => { layer.advance = checked ? "when_active" : "always"; }, on) : "",
  ];
}

/**
 * @param {string} timeZone
 * @param {import("./editor.js").Setting} setting
 * @param {Events} on
 * @returns {import("./editor.js").Form}
 */
export function rotationForm(timeZone, { value, choices }, on) {
  const zone = knownZone(timeZone);
  /** @type {Draft[]} */
  const drafts = /** @type {Layer[]} */ (value).map((layer, origin) => ({ layer, origin,
    turns: layer.users.map((entry, n) => ({ names: [entry].flat().map(String), isCurrent: n === choices.current_entries[origin] })) }))
    .filter(({ origin }) => choices.editable_layers.includes(origin));
  const timing = { choice: "next-handoff", date: "" };
  const pending = drafts.map(({ layer }) => layer.start ?? "").filter(start => start.replace(" ", "T") > isoText(toLocal(now(), zone))).sort().at(-1);
  /** @type {(draft: Draft, n: number) => HTMLElement} */
  const card = ({ layer, turns }, n) => element("section", { class: "editor-card", role: "group", "aria-label": `Layer ${n + 1}` },
    element("div", { class: "editor-row" }, element("h2", {}, drafts.length > 1 ? `Layer ${n + 1}` : "Order of shifts"),
      ...(drafts.length > 1 ? itemButtons("layer", `layer ${n + 1}`, drafts, n, on) : [])),
    element("ol", {}, ...turns.map((turn, k) => element("li", { class: "editor-row" }, turnText(turn, layer),
      ...itemButtons(`layer-${n}-turn`, turn.names.join(" and ") || "the empty shift", turns, k, on)))),
    ...personSearch(`layer-${n}-turn-add`, choices.users, { layer, turns }, name => {
      addPerson(layer, turns, name, zone);
      on.redraw(`layer-${n}-turn-add`);
    }),
    ...timeFields(layer, `layer-${n}`, on));
  const addLayer = () => on.redraw(`layer-${drafts.push({ layer: { users: [], start: usualStart(zone) }, turns: [], origin: null }) - 1}-turn-add`);
  return {
    fields() {
      drafts.forEach(dropUnusedDates);
      return [element("p", { class: "soft" }, `Times are in ${zone}.`, drafts.length > 1 ? " Where layers overlap, the last one applies." : ""),
        pending ? banner("info", `This form includes the change that is scheduled for ${pending}.`) : "",
        ...timingFields(timing, on),
        ...drafts.map(card), button("Add layer", addLayer, { shape: "plus", attributes: { id: "layer-add" } })];
    },
    request: () => ({ effective: timing.choice === "date" ? timing.date : timing.choice, keep_current_shift: timing.choice !== "now",
      origins: drafts.map(draft => draft.origin),
      value: drafts.map(({ layer, turns }) => ({ ...layer, users: turns.map(({ names }) => names.length === 1 ? names[0] : names) })) }),
    missing() {
      if (timing.choice === "date" && !timing.date) return "Choose the date on which the change takes effect.";
      const empty = drafts.findIndex(draft => !draft.turns.length);
      return empty < 0 ? "" : `Add a person to layer ${empty + 1}.`;
    },
  };
}
