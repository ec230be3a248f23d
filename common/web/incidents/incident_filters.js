/* The tabs and filters of the incident list. Their state is in the URL. */
import { callApi, element } from "../lib/page.js";
import { edge } from "../tier.js";
import { button, searchBox, select, tabs } from "../lib/ui.js";

/** @typedef {{teams: string[], sites: string[]}} Choices */

const FILTERS = ["q", "mine", "team", "subteams", "site", "urgency", "folded_under"];
export const GROUPINGS = new Map([["site", "Site"], ["team", "Team"], ["title", "Alert name"]]);
const CHOICES_MAX_AGE_MS = 60000;
/** @type {Choices} */
let choices = { teams: [], sites: [] };
let choicesLoadedAt = -Infinity;
let unfolded = false; // Whether a narrow screen shows all filters.

/**
 * Returns the filters in the URL, as parameters for the API.
 * @param {URLSearchParams} asked
 * @returns {Record<string, string>}
 */
export function filtersOf(asked) {
  return Object.fromEntries([...asked].filter(([name, value]) => value && FILTERS.includes(name)));
}

/**
 * Returns the address of the list with some parameters changed, by default on its first page. An empty value removes a parameter.
 * @param {URLSearchParams} asked
 * @param {Record<string, string>} changes
 */
export function listAddress(asked, changes) {
  const all = { state: asked.get("state") || "", ...filtersOf(asked), group_by: asked.get("group_by") || "", ...changes };
  const query = Object.entries(all).filter(([, value]) => value).map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&");
  return `#/incidents${query && `?${query}`}`;
}

/** @param {URLSearchParams} asked */
export function unfilteredAddress(asked) {
  return listAddress(asked, Object.fromEntries(FILTERS.map(name => [name, ""])));
}

/**
 * Loads the names of the teams and sites, unless they are recent. The list works without them, so errors are ignored.
 * @param {() => void} onLoad
 */
export async function loadChoices(onLoad) {
  if (edge || performance.now() - choicesLoadedAt < CHOICES_MAX_AGE_MS) return;
  try {
    const [{ teams }, list] = await Promise.all([callApi("api/v1/targets"), callApi("api/v1/sites")]);
    choices = { teams: teams.sort(), sites: [...list.sites, ...list.sites_without_edges].map(one => one.site).sort() };
    choicesLoadedAt = performance.now();
    onLoad();
  } catch {
    // The next refresh tries again.
  }
}

/**
 * @param {URLSearchParams} asked
 * @param {import("./incident_table.js").Counts} counts
 */
export function stateTabs(asked, counts) {
  /** @type {["open" | "triggered" | "acknowledged" | "resolved", string][]} */
  const states = [["open", "Open"], ["triggered", "Triggered"], ["acknowledged", "Acknowledged"], ["resolved", "Resolved"]];
  const shown = { ...counts, triggered: counts.triggered - (counts.triggered_suppressed || 0) };
  // An edge does not list resolved incidents.
  const result = tabs(states.filter(([state]) => !edge || state !== "resolved").map(([state, text]) => ({
    text, count: shown[state], current: state === (asked.get("state") || "open"), href: listAddress(asked, { state: state === "open" ? "" : state }) })));
  result.classList.add("incident-tabs");
  return result;
}

/**
 * @param {URLSearchParams} asked
 * @param {string} name
 * @param {string} label
 * @param {[string, string][]} options
 */
function dropdown(asked, name, label, options) {
  const value = asked.get(name) || "";
  const result = select(name, options.some(([known]) => known === value) ? options : [...options, [value, value]], value);
  result.setAttribute("aria-label", label);
  return result;
}

/**
 * @param {URLSearchParams} asked
 * @param {string} name
 * @param {string} label
 */
function checkbox(asked, name, label) {
  return element("label", {}, element("input", { type: "checkbox", id: name, name, value: "true", ...(asked.get(name) === "true" ? { checked: "" } : {}) }), label);
}

/** @param {URLSearchParams} asked */
function globalFilters(asked) {
  /** @type {(names: string[]) => [string, string][]} */
  const options = names => names.map(name => [name, name]);
  const active = ["mine", "team", "site", "urgency"].filter(name => asked.get(name)).length;
  const toggle = button(active ? `Filters (${active})` : "Filters", () => {
    unfolded = !unfolded;
    toggle.setAttribute("aria-expanded", String(unfolded));
  }, { attributes: { id: "more-filters", "aria-expanded": String(unfolded) } });
  return [
    dropdown(asked, "group_by", "Group by", [["", "Ungrouped"],
      ...[...GROUPINGS].map(([by, text]) => /** @type {[string, string]} */ ([by, `By ${text.toLowerCase()}`]))]),
    toggle,
    checkbox(asked, "mine", "Mine"),
    dropdown(asked, "team", "Team", [["", "All teams"], ...options(choices.teams)]),
    dropdown(asked, "site", "Site", [["", "All sites"], ...options(choices.sites)]),
    dropdown(asked, "urgency", "Urgency", [["", "Any urgency"], ["high", "High urgency"], ["low", "Low urgency"]]),
    ...(asked.get("team") ? [checkbox(asked, "subteams", "Include subteams")] : []),
  ];
}

/** @param {URLSearchParams} asked */
export function filterForm(asked) {
  const search = /** @type {HTMLInputElement} */ (element("input", { type: "search", id: "filter", name: "q", value: asked.get("q") || "", maxlength: "200",
    "aria-label": "Search incidents", "aria-keyshortcuts": "/", placeholder: "Search", autocomplete: "off", autocapitalize: "off", enterkeyhint: "search" }));
  const form = /** @type {HTMLFormElement} */ (element("form", { class: "incident-filters", role: "search" },
    searchBox(search), ...(edge ? [] : globalFilters(asked)),
    ...(Object.keys(filtersOf(asked)).length ? [element("a", { id: "clear-filters", href: unfilteredAddress(asked) }, "Clear filters")] : [])));
  const apply = () => {
    const data = new FormData(form), values = Object.fromEntries((edge ? ["q"] : [...FILTERS, "group_by"]).map(name => [name, String(data.get(name) || "").trim()]));
    // A team includes its subteams when it is first selected.
    if (!edge && (!values.team || !asked.get("team"))) values.subteams = values.team ? "true" : "";
    location.hash = listAddress(asked, values);
  };
  form.addEventListener("submit", event => {
    event.preventDefault();
    apply();
  });
  form.addEventListener("change", event => event.target === search || apply());
  search.addEventListener("input", () => search.value || !asked.get("q") || apply());
  return form;
}
