/* The directory of people, and the view of one person. */
import { callApi, count, element } from "../lib/page.js";
import { scheduleLink, teamLink } from "../lib/paging_text.js";
import { when } from "../lib/times.js";
import { badge, emptyState, facts, heading, padded, panel, personLink, searchBox, table } from "../lib/ui.js";

/**
 * @typedef {{key: string, value: string}} Contact
 * @typedef {{name: string, full_name: string, time_zone: string, teams: string[], schedules: {name: string, on_call: boolean}[],
 *   contacts: Contact[]}} Person
 */

/**
 * Turns a contact key such as "work_phone" into a label.
 * @param {string} key
 */
export function contactLabel(key) {
  return key.charAt(0).toUpperCase() + key.slice(1).replaceAll("_", " ");
}

/** @param {Contact} contact */
function contactLink({ value }) {
  if (/^\+[\d ()./-]+$/.test(value)) return element("a", { href: `tel:${value.replace(/\(0\)|[^+\d]/g, "")}` }, value);
  if (/^[\w.+-]+@[\w.-]+$/.test(value)) return element("a", { href: `mailto:${value}` }, value);
  return element("bdi", {}, value);
}

/** @type {(items: Node[]) => import("../lib/ui.js").Child[]} */
const commaList = items => items.flatMap((item, n) => n ? [", ", item] : [item]);
/** @type {(p: Person) => import("../lib/ui.js").Child} */
const onCallBadge = p => p.schedules.some(s => s.on_call) ? badge("On call", "fine", "bell") : "";

/** @param {string} search */
function searchForm(search) {
  const input = /** @type {HTMLInputElement} */ (element("input",
    { id: "filter", type: "search", value: search, placeholder: "Name or team", "aria-label": "Search people" }));
  const form = element("form", { role: "search", class: "team-search" }, searchBox(input), element("button", {}, "Search"));
  form.addEventListener("submit", event => {
    event.preventDefault();
    location.hash = `#/people?${new URLSearchParams({ search: input.value.trim() })}`;
  });
  return form;
}

/** @param {Person[]} users */
function peopleTable(users) {
  /** @type {import("../lib/ui.js").Column<Person>} */
  const contacts = { name: "Contacts", kind: "bare wide person-contacts", cell: p => commaList(p.contacts.map(contactLink)) };
  return table("People", [
    { name: "Name", kind: "primary", cell: p => [personLink(p.name, "name"), " ", onCallBadge(p)] },
    { name: "Teams", cell: p => commaList(p.teams.map(name => teamLink(name))) },
    { name: "Schedules", cell: p => commaList(p.schedules.map(s => scheduleLink(s.name))) },
    ...(users.some(p => p.contacts.length) ? [contacts] : []),
  ], users, p => ({ "data-key": p.name }));
}

/**
 * @param {URLSearchParams} asked
 * @returns {Promise<Node[]>}
 */
export async function people(asked) {
  const search = asked.get("search") || "", offset = Number(asked.get("offset")) || 0;
  /** @type {(from: number) => URLSearchParams} */
  const query = from => new URLSearchParams({ search, offset: String(Math.max(0, from)) });
  /** @type {{users: Person[], matching: number, limit: number}} */
  const { users, matching, limit } = await callApi(`api/v1/users?${query(offset)}`);
  /** @type {(text: string, from: number) => HTMLElement} */
  const pageLink = (text, from) => element("a", { class: "button", href: `#/people?${query(from)}` }, text);
  document.title = "People";
  return [heading("People", { about: [count(matching, search ? "matching user" : "user")], actions: [searchForm(search)] }),
    users.length ? peopleTable(users) : emptyState("search", "No people found", element("a", { href: "#/people" }, "Show everyone")),
    element("div", { class: "acts" }, offset > 0 ? pageLink("Previous", offset - limit) : "", offset + limit < matching ? pageLink("Next", offset + limit) : "")];
}

/**
 * @param {string} name
 * @returns {Promise<Node[]>}
 */
export async function personView(name) {
  const id = encodeURIComponent(name);
  /** @type {[Person, import("../home/home.js").Shifts, import("./profile.js").Profile]} */
  const [p, { shifts }, { denied }] = await Promise.all([callApi(`api/v1/users/${id}`), callApi(`api/v1/shifts?user=${id}`),
    callApi(`api/v1/users/${id}/profile`)]);
  /** @type {[string, Node][]} */
  const contacts = p.contacts.map(c => [contactLabel(c.key), contactLink(c)]);
  document.title = p.full_name || p.name;
  return [heading(p.full_name || p.name, { parent: ["People", "#/people"],
    actions: !denied.save ? [element("a", { class: "button", id: "edit-profile", href: `#/profile/${id}` }, "Edit profile")] : [] }),
  element("div", { class: "grid" },
    panel("Details", [padded(facts([["Username", p.name], ...contacts, ["Time zone", p.time_zone || "Not set"],
      ["Teams", ...(p.teams.length ? commaList(p.teams.map(team => teamLink(team))) : ["None"])]]))], onCallBadge(p)),
    panel("Shifts", [shifts.length ? table("Shifts", [
      { name: "Schedule", kind: "primary", cell: s => scheduleLink(s.schedule) },
      { name: "From", kind: "wide", cell: s => s.current ? "Now" : when(s.from) },
      { name: "Until", kind: "wide", cell: s => s.until ? when(s.until) : "No end scheduled" },
    ], shifts) : emptyState("calendar", "No upcoming shifts")]))];
}
