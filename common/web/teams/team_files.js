/* Shows the state of a team file on the global nodes, and the files that differ between nodes. */
import { callApi, element, link } from "../lib/page.js";
import { when } from "../lib/times.js";
import { badge, padded, panel, table } from "../lib/ui.js";

/**
 * @typedef {{node: string, url: string, state: string, differs: boolean, error: string}} FileOnNode
 * @typedef {{name: string, nodes: FileOnNode[]}} TeamFile The first node is the node that serves the view.
 * @typedef {{file: string, site: string, group: string, description: string, since: string}} Difference
 */

/** @type {Map<string, [text: string, tone: import("../lib/ui.js").Tone, consequence: string]>} The worst state comes first. */
const STATES = new Map([
  ["not_loaded", ["Not loaded", "critical", "The file was rejected and has no earlier version, so the parent team's policy applies."]],
  ["last_good", ["Rejected", "warning", "The last good version of the file is still active."]],
  ["missing", ["Missing", "warning", "This node does not have the file, so the team may be paged twice."]],
  ["differs", ["Differs", "warning", "This node has a different version of the file, so the team may be paged twice."]],
  ["current", ["Loaded", "fine", ""]],
  ["unreachable", ["Node unreachable", "neutral", ""]],
  ["unknown", ["Unknown", "neutral", "Open this view on that node to see the state of the file."]],
]);

/** @param {FileOnNode} n */
function stateOf(n) {
  return n.state === "current" && n.differs ? "differs" : n.state;
}

/** @param {string} state */
function stateBadge(state) {
  const [text, tone] = STATES.get(state) || [state, "neutral"];
  return badge(text, tone, tone === "fine" ? "check" : tone === "neutral" ? "help" : "warning");
}

/**
 * Shows the worst state that the file has on any node.
 * @param {TeamFile | undefined} file
 */
export function fileBadge(file) {
  if (!file) return element("span", { class: "soft" }, "global.yml");
  return stateBadge([...STATES.keys()].find(state => file.nodes.some(n => stateOf(n) === state)) || "unknown");
}

/** @param {TeamFile | undefined} file */
export function hasFileProblem(file) {
  return !!file?.nodes.some(n => n.error || n.differs);
}

/**
 * @param {string} team
 * @param {TeamFile | undefined} file
 */
export function filePanel(team, file) {
  if (!file) return panel("Configuration", [padded(element("p", {}, "This team is defined in ", element("code", {}, "global.yml"), "."))]);
  return panel("Configuration", [padded(element("code", {}, file.name)), element("ul", { class: "plain file-nodes" }, ...file.nodes.map((n, index) => {
    const consequence = STATES.get(stateOf(n))?.[2];
    return element("li", { class: "item", "data-key": n.node },
      element("div", { class: "spread" },
        element("span", {}, n.url ? link(`${n.url.replace(/\/$/, "")}/#/teams/${encodeURIComponent(team)}`, n.node) : n.node,
          index ? "" : element("small", {}, " (this node)")), stateBadge(stateOf(n))),
      n.error && element("p", { class: "text file-error" }, n.error),
      consequence ? element("small", {}, consequence) : "");
  }))]);
}

const DIFFERENCES_SHOWN_MAX = 50;

/** @param {{site: string, group: string}} place */
function placeName({ site, group }) {
  if (!site) return "global tier";
  return group === "main" ? site : `${site}/${group}`;
}

/**
 * Returns a panel with the files that differ and the nodes that were not compared, or nothing if there are none.
 * @returns {Promise<HTMLElement[]>}
 */
export async function differencesPanel() {
  /** @type {{differences: Difference[], not_compared: {node: string, site: string, group: string}[]}} */
  const { differences, not_compared: skipped } = await callApi("api/v1/team-files?files=false");
  /** @type {HTMLElement[]} */
  const content = [];
  if (differences.length) {
    content.push(table("Configuration differences", [
      { name: "File", kind: "primary", cell: d => element("code", {}, d.file) },
      { name: "Location", cell: placeName },
      { name: "Nodes", cell: d => d.description },
      { name: "Since", cell: d => when(d.since) },
    ], differences.slice(0, DIFFERENCES_SHOWN_MAX), d => ({ "data-key": `${d.site}/${d.group}/${d.file}` })),
    padded(element("p", {}, differences.length > DIFFERENCES_SHOWN_MAX ? `Showing ${DIFFERENCES_SHOWN_MAX} of ${differences.length} files. ` : "",
      "Deploy the same configuration to these nodes, and reload them.")));
  }
  if (skipped.length) {
    const names = skipped.slice(0, DIFFERENCES_SHOWN_MAX).map(n => `${n.node} (${placeName(n)})`).join(", ");
    content.push(padded(element("p", { class: "soft" }, "These nodes were not compared, because they run another release or have not reported yet: ",
      names, skipped.length > DIFFERENCES_SHOWN_MAX ? ` and ${skipped.length - DIFFERENCES_SHOWN_MAX} more.` : ".")));
  }
  return content.length ? [panel("Configuration differences", content)] : [];
}
