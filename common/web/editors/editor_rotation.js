/* The form for the layers of a schedule. */
import { now } from "../lib/clock.js";
import { addMenu, checkbox, durationField, input, itemButtons, userText } from "./editor_fields.js";
import { activeHours } from "./editor_hours.js";
import { element } from "../lib/page.js";
import { DAY_MS, isoText, knownZone, toLocal } from "../schedules/schedule_period.js";
import { badge, button, field, person } from "../lib/ui.js";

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
 * A person who has left is still listed, and returns to the same position.
 * @param {Layer} layer
 * @param {Turn[]} turns
 * @param {string} name
 * @param {string} zone
 */
function addPerson(layer, turns, name, zone) {
  const left = layer.leaves?.[name];
  if (typeof left === "string" && left.replace(" ", "T") <= isoText(toLocal(now(), zone))) delete layer.leaves?.[name];
  else turns.push({ names: [name] });
  layer.start ??= usualStart(zone);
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
    turns: layer.users.map((entry, n) => ({ names: [entry].flat().map(String), isCurrent: n === choices.current_entries[origin] })) }));
  let keepsShift = true;
  /** @type {(draft: Draft, n: number) => HTMLElement} */
  const card = ({ layer, turns }, n) => element("section", { class: "editor-card", role: "group", "aria-label": `Layer ${n + 1}` },
    element("div", { class: "editor-row" }, element("h2", {}, drafts.length > 1 ? `Layer ${n + 1}` : "Order of shifts"),
      ...(drafts.length > 1 ? itemButtons("layer", `layer ${n + 1}`, drafts, n, on) : [])),
    element("ol", {}, ...turns.map((turn, k) => element("li", { class: "editor-row" }, turnText(turn, layer),
      ...itemButtons(`layer-${n}-turn`, turn.names.join(" and ") || "the empty shift", turns, k, on)))),
    addMenu(`layer-${n}-turn-add`, "Add a person", { People: choices.users.map(name => [name, userText(name)]) }, name => addPerson(layer, turns, name, zone), on),
    ...timeFields(layer, `layer-${n}`, on));
  const addLayer = () => on.redraw(`layer-${drafts.push({ layer: { users: [], start: usualStart(zone) }, turns: [], origin: null }) - 1}-turn-add`);
  return {
    fields() {
      drafts.forEach(dropUnusedDates);
      return [element("p", { class: "soft" }, `Times are in ${zone}.`, drafts.length > 1 ? " Where layers overlap, the last one applies." : ""),
        ...drafts.map(card), button("Add layer", addLayer, { shape: "plus", attributes: { id: "layer-add" } }),
        checkbox("keep-shift", "Keep the current shift until the next handoff", keepsShift, checked => { keepsShift = checked; }, on)];
    },
    request: () => ({ keep_current_shift: keepsShift, origins: drafts.map(draft => draft.origin),
      value: drafts.map(({ layer, turns }) => ({ ...layer, users: turns.map(({ names }) => names.length === 1 ? names[0] : names) })) }),
    missing() {
      const empty = drafts.findIndex(draft => !draft.turns.length);
      return empty < 0 ? "" : `Add a person to layer ${empty + 1}.`;
    },
  };
}
