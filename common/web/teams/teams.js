/* The tree of teams, with the people who are on call, the open incidents and the state of each team's file. */
import { loadOpenCounts, openCountLinks } from "../incidents/open_counts.js";
import { callApi, count, element } from "../lib/page.js";
import { contactWarnings, recipients, teamLink } from "../lib/paging_text.js";
import { simulator, simulatorTabs, wantsSimulator } from "./simulator.js";
import { differencesPanel, fileBadge } from "./team_files.js";
import { when } from "../lib/times.js";
import { emptyState, heading, searchBox, table } from "../lib/ui.js";

/**
 * @typedef {{name: string, parent: string, depth: number, escalation_policy: string, on_call: import("../lib/paging_text.js").Target[],
 *   file?: import("./team_files.js").TeamFile}} TreeEntry
 * @typedef {{teams: TreeEntry[], matching: number, limit: number}} Tree
 */

/**
 * Returns when the people in the team's first step change next.
 * @param {TreeEntry} t
 */
function nextChange(t) {
  const [first] = t.on_call.flatMap(target => target.until || []).sort();
  return first ? when(first) : "";
}

/**
 * @param {TreeEntry[]} entries
 * @param {import("../incidents/open_counts.js").OpenCounts} counts
 * @param {number} topDepth The depth that is not indented.
 * @returns {HTMLElement}
 */
export function teamTable(entries, counts, topDepth) {
  /** @param {TreeEntry} t */
  const name = t => element("span", { class: t.depth > topDepth ? "team-name nested" : "team-name" }, teamLink(t.name, { class: "name" }),
    t.parent && element("span", { class: "unseen" }, `, a subteam of ${t.parent}`));
  const result = table("Teams", [
    { name: "Team", kind: "primary", cell: name },
    { name: "On call now", kind: "bare", cell: t => [element("span", { class: "recipients" }, ...t.on_call.map(recipients)), ...t.on_call.flatMap(contactWarnings)] },
    { name: "Until", kind: "wide", cell: nextChange },
    { name: "Open incidents", kind: "bare wide", cell: t => openCountLinks(counts, "team", t.name) },
    { name: "Configuration", kind: "team-file", cell: t => fileBadge(t.file) },
  ], entries, t => ({ "data-key": t.name }));
  const rows = result.querySelector("tbody")?.rows;
  entries.forEach((t, n) => rows?.[n]?.style.setProperty("--level", String(Math.max(0, t.depth - topDepth))));
  result.classList.add("team-table");
  return result;
}

/** @param {string} search */
function searchForm(search) {
  const input = /** @type {HTMLInputElement} */ (element("input",
    { id: "filter", type: "search", value: search, placeholder: "Search teams", "aria-label": "Search teams" }));
  const form = element("form", { role: "search", class: "team-search" }, searchBox(input), element("button", {}, "Search"));
  form.addEventListener("submit", event => {
    event.preventDefault();
    location.hash = `#/teams?${new URLSearchParams({ search: input.value.trim() })}`;
  });
  return form;
}

/**
 * @param {Tree} tree
 * @param {{search: string, below: string}} filter
 * @param {number} offset
 */
function pageLinks({ teams: shown, matching, limit }, filter, offset) {
  /** @type {(text: string, to: number) => HTMLElement} */
  const go = (text, to) => element("a", { class: "button", href: `#/teams?${new URLSearchParams({ ...filter, offset: String(to) })}` }, text);
  if (shown.length === matching) return [];
  return [element("div", { class: "acts" }, offset > 0 ? go("Previous", Math.max(0, offset - limit)) : "",
    offset + limit < matching ? go("Next", offset + limit) : "",
    shown.length ? element("span", { class: "soft" }, `Teams ${offset + 1} to ${offset + shown.length} of ${matching.toLocaleString("en-US")}`) : "")];
}

/**
 * @param {URLSearchParams} asked
 * @returns {Promise<Node[]>}
 */
export async function teams(asked) {
  const tabs = simulatorTabs("#/teams", "All teams", asked);
  if (wantsSimulator(asked)) {
    const parts = await simulator("#/teams", asked, "");
    document.title = "Who would be paged?";
    return [heading("Teams", { about: ["Check which team owns an alert, and who is paged for it."] }), tabs, ...parts];
  }
  const filter = { search: asked.get("search") || "", below: asked.get("below") || "" }, offset = asked.get("offset") || "0";
  /** @type {[Tree, import("../incidents/open_counts.js").OpenCounts, HTMLElement[]]} */
  const [tree, counts, differences] = await Promise.all([callApi(`api/v1/team-tree?${new URLSearchParams({ ...filter, offset })}`), loadOpenCounts(),
    differencesPanel()]);
  const about = `${count(tree.matching, filter.search ? "matching team" : "team")}${filter.below && ` below ${filter.below}`}`;
  document.title = "Teams";
  return [heading("Teams", { about: [about], actions: [searchForm(filter.search)] }), tabs, ...differences,
    tree.teams.length ? teamTable(tree.teams, counts, filter.search ? Infinity : 0)
      : emptyState("search", "No teams found", element("a", { href: "#/teams" }, "Show all teams")),
    ...pageLinks(tree, filter, Number(offset))];
}
