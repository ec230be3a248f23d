/* The on-call schedule views, with a five-week calendar of shifts and a form for overrides. */
import { currentUser } from "./login.js";
import { callApi, element } from "./page.js";
import { timeDistance, when } from "./times.js";

/**
 * @typedef {{users?: string[], replaced?: string[], intended_gap?: boolean}} OnCall
 * @typedef {OnCall & {from: string, until: string}} Shift
 * @typedef {{id: string, user: string, instead_of: string, swap: boolean, from: string, until: string, by: string, comment: string,
 *   cancelled: boolean}} Override
 */

const DAYS = 35, DAY_MS = 86400e3;
const LENGTHS = ["2h", "8h", "1d", "1w"];

/**
 * Returns the names of the people on call.
 * @param {OnCall | undefined} s
 * @returns {string}
 */
function names(s) {
  return s?.users?.join(", ") || (s?.intended_gap ? "no one (intended)" : "no one");
}

/**
 * Returns whether no one is on call although someone should be.
 * @param {OnCall | undefined} s
 * @returns {boolean}
 */
function isGap(s) {
  return !s?.users?.length && !s?.intended_gap;
}

/** @returns {Promise<Node[]>} */
export async function schedules() {
  /** @type {{schedules: (OnCall & {name: string, time_zone?: string, until?: string})[]}} */
  const { schedules: all } = await callApi("api/v1/schedules");
  document.title = "Schedules";
  return [
    element("h1", {}, all.length ? "Schedules" : "No schedules"),
    ...(all.length ? [element("ul", { class: "plain list" }, ...all.map(s => element("li", { class: isGap(s) ? "item critical" : "item", "data-key": s.name },
      element("div", { class: "line" }, element("a", { class: "name", href: `#/schedules/${encodeURIComponent(s.name)}` }, s.name),
        element("span", { class: "who" }, "On call: ", element("strong", {}, names(s))),
        ...(s.until ? [element("span", { class: "soft" }, "until ", when(s.until))] : []),
        element("span", { class: "age" }, s.time_zone || "UTC")))))]
      : [element("p", { class: "card empty" }, "To create an on-call schedule, add it to the schedules section of global.yml.")]),
  ];
}

/**
 * Returns the date in the schedule's time zone, or in UTC if the browser does not know that zone.
 * @param {Date} now
 * @param {string} timeZone
 * @returns {string}
 */
function date(now, timeZone) {
  try {
    return now.toLocaleDateString("sv", { timeZone: timeZone || "UTC" });
  } catch {
    return now.toISOString().slice(0, 10);
  }
}

/**
 * Renders one calendar day, with the users on call at its start and the time of each handoff. All times are strings in
 * the schedule's time zone.
 * @param {string} day
 * @param {string} today
 * @param {Shift[]} shifts
 * @returns {HTMLElement}
 */
function cell(day, today, shifts) {
  const on = shifts.filter(s => s.from.slice(0, 10) <= day && (s.until || "9999").slice(0, 16) > `${day}T00:00`);
  const changed = on.some(s => s.replaced), noon = new Date(`${day}T12:00:00`);
  return element("li", { class: `day${changed ? " changed" : ""}${day === today ? " today" : ""}${day < today ? " past" : ""}` },
    element("div", { class: "soft" }, noon.toLocaleDateString(undefined, { day: "numeric", ...(day.endsWith("-01") ? { month: "short" } : {}) })),
    ...on.map(s => {
      const who = names(s), hour = s.from.slice(0, 10) === day && s.from.slice(11, 16) !== "00:00" ? `${s.from.slice(11, 16)} ` : "";
      return element("div", { class: isGap(s) ? "triggered" : s.intended_gap ? "soft" : "", title: hour + who }, element("span", { class: "hour" }, hour), who);
    }));
}

/**
 * Renders the override form. The user defaults to the logged-in user, because that is the most common case.
 * @param {string} name
 * @param {string[]} people Users who have shifts in this schedule.
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {HTMLElement}
 */
function overrideForm(name, people, act) {
  /** @type {(id: string, hint: string, more?: Record<string, string>) => HTMLInputElement} */
  const input = (id, hint, more = {}) => /** @type {HTMLInputElement} */ (element("input", { id, placeholder: hint, autocomplete: "off", autocapitalize: "off", ...more }));
  const user = input("user", "Username", { value: currentUser(), list: "people", "aria-keyshortcuts": "n" }), instead = input("instead", "Anyone on call", { list: "people" });
  const from = input("from", "Now, or 2026-12-24 09:00"), until = input("until", "8h, or 2026-12-27 09:00", { list: "lengths" });
  /** @type {(label: string, field: HTMLElement) => HTMLElement} */
  const labelled = (label, field) => element("div", { class: "field" }, element("label", { for: field.id }, label), field);
  const made = element("form", { class: "fields" }, labelled("User", user), labelled("Covering for", instead), labelled("Start time", from),
    labelled("Duration or end time", until), element("button", { type: "submit", class: "first" }, "Add override"),
    ...Object.entries({ people, lengths: LENGTHS }).map(([id, all]) => element("datalist", { id }, ...all.map(value => element("option", { value })))));
  made.addEventListener("submit", event => {
    event.preventDefault();
    const length = /^\d+\s*[a-z]/.test(until.value.trim());
    act(() => callApi(`api/v1/schedules/${encodeURIComponent(name)}/overrides`, {
      user: user.value.trim(), ...(instead.value.trim() ? { instead_of: instead.value.trim() } : {}),
      ...(from.value.trim() ? { from: from.value.trim() } : {}), [length ? "for" : "until"]: until.value.trim(),
    }).then(() => { for (const field of [user, instead, from, until]) field.value = field.defaultValue; }));
  });
  return made;
}

/**
 * @param {Override} o
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {HTMLElement}
 */
function overrideRow(o, act) {
  const back = element("button", { type: "button", class: "cancel" }, "Cancel override");
  back.addEventListener("click", () => act(() => callApi(`api/v1/overrides/${encodeURIComponent(o.id)}`, undefined, "DELETE")));
  return element("li", { class: "item warning", "data-key": o.id }, element("div", { class: "line" },
    element("span", { class: "who" }, element("strong", {}, o.user), ` ${o.swap ? "swaps with" : "covers for"} ${o.instead_of || "anyone on call"}`),
    element("span", {}, `${o.from.slice(0, 16).replace("T", " ")} to ${o.until.slice(0, 16).replace("T", " ")}`),
    element("span", { class: "who soft" }, `created by ${o.by}${o.comment ? `: ${o.comment}` : ""}`), back));
}

/**
 * @param {string} name
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {Promise<Node[]>}
 */
export async function schedule(name, act) {
  const path = `api/v1/schedules/${encodeURIComponent(name)}`, monday = new Date(Date.now() - (new Date().getDay() + 6) % 7 * DAY_MS).toISOString().slice(0, 10);
  const days = Array.from({ length: DAYS }, (_, n) => new Date(Date.parse(`${monday}T00:00:00Z`) + n * DAY_MS).toISOString().slice(0, 10));
  /** @type {{time_zone: string, shifts: Shift[], overrides: Override[]}} */
  const s = await callApi(`${path}?from=${monday}&until=${encodeURIComponent(new Date(Date.parse(`${monday}T00:00:00Z`) + DAYS * DAY_MS).toISOString())}`);
  const changes = s.overrides.filter(o => !o.cancelled && Date.parse(o.until) > Date.now()), now = new Date();
  const present = s.shifts.findIndex(one => Date.parse(one.from) <= now.getTime() && (!one.until || Date.parse(one.until) > now.getTime()));
  const on = s.shifts[present], next = s.shifts[present + 1], today = date(now, s.time_zone);
  document.title = name;
  return [
    element("h1", {}, name),
    element("p", { "data-news": `On call now: ${names(on)}` }, "On call now: ", element("strong", { class: isGap(on) ? "triggered" : "" }, names(on)),
      ...(on?.until && next ? [" until ", when(on.until), ` (in ${timeDistance(on.until)}), then `, element("strong", {}, names(next))] : [])),
    element("ul", { class: "plain month" }, ...days.slice(0, 7).map(day => element("li", { class: "weekday" },
      new Date(`${day}T12:00:00`).toLocaleDateString(undefined, { weekday: "short" }))), ...days.map(day => cell(day, today, s.shifts))),
    element("p", { class: "soft" }, `Calendar and override times are in ${s.time_zone || "UTC"}.`),
    ...(changes.length ? [element("h2", {}, "Overrides"), element("ul", { class: "plain list" }, ...changes.map(o => overrideRow(o, act)))] : []),
    element("h2", {}, "New override"), overrideForm(name, [...new Set(s.shifts.flatMap(one => [...one.users ?? [], ...one.replaced ?? []]))].sort(), act),
  ];
}
