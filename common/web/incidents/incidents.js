/* The incident list. The node searches, filters, counts and sorts, and this view shows one page of the result. */
import { lockedHint } from "./incident_actions.js";
import { bulkBar, bulkResult, isSelected, keepSelection, selectRows, selectionColumn } from "./incident_bulk.js";
import { createIncidentDialog } from "./incident_create.js";
import { filterForm, filtersOf, listAddress, loadChoices, stateTabs, unfilteredAddress } from "./incident_filters.js";
import { groupTable, loadGroups, needResponse } from "./incident_groups.js";
import { foldedText, incidentTable, loadIncidents } from "./incident_table.js";
import { element } from "../lib/page.js";
import { isCurrent } from "../frame/places.js";
import { display } from "../frame/renew.js";
import { edge } from "../tier.js";
import { banner, button, emptyState, heading, refreshView, sentence } from "../lib/ui.js";

/**
 * @typedef {import("./incident_table.js").Row} Row
 * @typedef {object} Data
 * @property {string} address
 * @property {URLSearchParams} asked
 * @property {import("./incident_table.js").Run} run
 * @property {import("./incident_table.js").Listing} listing
 * @property {Record<string, string>} query The filters and the grouping, as parameters for the API.
 * @property {import("./incident_groups.js").Grouping | undefined} grouping
 * @property {Row[]} allPages The incidents of all pages, if the user has selected them.
 * @property {number} page Counted from 1.
 * @property {Map<string, Row[]>} folded The first folded incidents of each expanded source.
 */

const PAGE_SIZE = 50;
const SELECTION_MAX = 500;
const FOLDED_SHOWN = 20;
/** @type {Record<string, string>} */
const EMPTY_HINTS = {
  open: "An incident opens when a critical alert fires.",
  triggered: "No incident is waiting for an acknowledgement.",
  acknowledged: "An incident appears here when someone acknowledges or snoozes it.",
  resolved: "Older incidents are in the History view.",
};
/** @type {Set<string>} The IDs of the sources whose folded incidents are shown. */
const expanded = new Set();
/** @type {Data} The data that was loaded last. */
let data;
let selectsAllPages = false;

addEventListener("leaveview", () => { selectsAllPages = false; });

/** @param {number} n */
function number(n) {
  return n.toLocaleString("en-US");
}

/** Returns the displayed rows, in which each expanded source is followed by its folded incidents. */
function rows() {
  return data.listing.incidents.flatMap(i => [i, ...data.folded.get(i.id) || []]);
}

function selectableRows() {
  return [...new Map([...data.allPages, ...rows()].map(i => [i.id, i])).values()];
}

/** @param {Record<string, string>} query */
async function loadAllPages(query) {
  return (await loadIncidents({ ...query, fold: "true", permissions: "false", limit: String(SELECTION_MAX) })).incidents;
}

function selectAllPagesButton() {
  const { listing, run, query, address } = data, total = listing.matching - (listing.folded || 0);
  if (selectsAllPages || total <= listing.incidents.length) return [];
  return [button(total > SELECTION_MAX ? `Select first ${SELECTION_MAX}` : `Select all ${total}`, () => run(async () => {
    const all = await loadAllPages(query);
    if (address !== location.hash) return;
    selectsAllPages = true;
    data.allPages = all;
    selectRows(all);
  }), { attributes: { id: "select-all-pages" } })];
}

/** Renders the view again without a request, for example after the selection has changed. */
function redraw() {
  if (isCurrent() && data.address === location.hash) display(/** @type {HTMLElement} */ (document.getElementById("main")), render());
}

/** @param {Row} i */
function foldButton(i) {
  if (!i.folded) return [];
  const open = data.folded.has(i.id);
  return [button(`${foldedText(i)} ${i.folded === 1 ? "incident" : "incidents"}`, () => {
    if (open) expanded.delete(i.id);
    else expanded.add(i.id);
    refreshView();
  }, { shape: "right", attributes: { class: "fold", id: `fold-${i.id}`, "aria-expanded": String(open) } }),
  ...(open && i.folded > FOLDED_SHOWN ? [element("small", {}, `The first ${FOLDED_SHOWN} are shown. `,
    element("a", { href: listAddress(data.asked, { folded_under: i.id }) }, "Show all"))] : [])];
}

function pager() {
  const { asked, listing, page } = data, total = listing.matching - (listing.folded || 0), first = (page - 1) * PAGE_SIZE;
  /** @type {(id: string, text: string, to: number) => HTMLElement} */
  const link = (id, text, to) => element("a", { id, class: "button", href: listAddress(asked, { page: to > 1 ? String(to) : "" }) }, text);
  return element("div", { id: "pager", class: "pager" },
    element("span", {}, `Showing ${number(first + 1)}–${number(first + listing.incidents.length)} of ${number(total)}`,
      listing.folded ? `, plus ${foldedText(listing)}` : ""),
    ...(page > 1 ? [link("previous", "Previous", page - 1)] : []), ...(first + PAGE_SIZE < total ? [link("next", "Next", page + 1)] : []));
}

function nothingToShow() {
  const { asked, listing } = data, state = asked.get("state") || "open";
  /** @type {(href: string, text: string) => HTMLElement} */
  const link = (href, text) => element("p", {}, element("a", { class: "button", href }, text));
  if (listing.matching) return emptyState("search", "This page is past the end of the list", link(listAddress(asked, {}), "First page"));
  if (Object.keys(filtersOf(asked)).length) return emptyState("search", `No ${state} incidents match the filters`, link(unfilteredAddress(asked), "Clear filters"));
  return emptyState("done", `No ${state} incidents`, EMPTY_HINTS[state] || "");
}

function results() {
  if (data.grouping) return groupTable(data.asked, data.query, data.grouping, data.run);
  const inhibited = new Set([...data.folded.values()].flat());
  return [bulkBar(selectableRows, data.run, redraw, selectAllPagesButton()), incidentTable(rows(), data.run, { first: selectionColumn(redraw), below: foldButton,
    classes: i => `${isSelected(i) ? "selected" : ""} ${inhibited.has(i) ? "folded" : ""}` }), pager()];
}

/** @returns {HTMLElement[]} */
function render() {
  const { asked, listing } = data, { open, unacknowledged, suppressed } = listing.counts, filtered = Object.keys(filtersOf(asked)).length > 0;
  const news = `${number(open)} ${filtered ? "matching " : ""}open ${open === 1 ? "incident" : "incidents"}, ${needResponse(unacknowledged)}`;
  const create = button("New incident", () => createIncidentDialog(asked.get("team") || ""), { shape: "plus", denied: listing.denied?.create, attributes: { id: "create" } });
  keepSelection(selectableRows());
  selectsAllPages &&= selectableRows().some(isSelected);
  if (!selectsAllPages) data.allPages = [];
  document.title = `${unacknowledged ? `● ${unacknowledged} · ` : ""}Incidents`;
  return [
    heading("Incidents", { about: [news, suppressed ? `, ${number(suppressed)} suppressed` : ""], news, actions: edge ? [] : [create] }),
    ...(listing.standby ? [element("p", { id: "standby-scope", class: "soft" }, "This site is on standby, so only its own open incidents are listed.")] : []),
    ...lockedHint(listing.denied),
    stateTabs(asked, listing.counts), filterForm(asked),
    ...(asked.get("folded_under") ? [banner("info", "Only the incidents that are inhibited by or attached to ",
      element("a", { href: `#/incidents/${encodeURIComponent(asked.get("folded_under") || "")}` }, "this incident"), " are listed.")] : []),
    ...bulkResult(),
    element("div", { id: "results" }, ...(listing.incidents.length ? results() : [nothingToShow()])),
  ];
}

/**
 * @param {URLSearchParams} asked
 * @param {import("./incident_table.js").Run} run
 * @returns {Promise<HTMLElement[]>}
 */
export async function incidents(asked, run) {
  const address = location.hash, state = asked.get("state") || "open";
  const filters = { state, ...(state === "triggered" ? { suppressed: "false" } : {}), ...filtersOf(asked) };
  const groupBy = (!edge && asked.get("group_by")) || "", query = { ...filters, ...(groupBy ? { group_by: groupBy } : {}) };
  const page = !groupBy && /^[1-9]\d{0,5}$/.test(asked.get("page") || "") ? Number(asked.get("page")) : 1;
  const listing = await loadIncidents({ ...filters, fold: "true", limit: String(groupBy ? 1 : PAGE_SIZE), offset: String((page - 1) * PAGE_SIZE) });
  const grouping = groupBy ? await loadGroups(query) : undefined, allPages = selectsAllPages ? await loadAllPages(query) : undefined;
  const folded = await Promise.all(listing.incidents.filter(i => i.folded && expanded.has(i.id)).map(async i =>
    /** @type {[string, Row[]]} */ ([i.id, (await loadIncidents({ ...filters, folded_under: i.id, limit: String(FOLDED_SHOWN) })).incidents])));
  if (address !== location.hash) return []; // The user has moved on, so this response must not replace newer data.
  if (edge && !listing.standby) {
    document.title = "Incidents";
    return [heading("Incidents"), emptyState("server", "This site is not on standby",
      "An edge lists incidents only while its site is on standby.", element("p", {}, sentence(listing.idle || "")))];
  }
  loadChoices(redraw); // This waits for the first response, so that the browser does not show several login prompts.
  data = { address, asked, run, listing, query, grouping, allPages: allPages || (selectsAllPages ? data.allPages : []), page, folded: new Map(folded) };
  return render();
}
