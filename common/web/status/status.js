/* The status view, which shows whether paging works, and this node's version, peers and configuration. */
import { nodeInfo } from "../lib/node_info.js";
import { callApi, count, element, labelOf, link, send, timeoutSignal } from "../lib/page.js";
import { standbyPanel } from "./standby_steps.js";
import { answerPanels, loadAnswer, nodesPanel } from "./status_answer.js";
import { edge } from "../tier.js";
import { timeDistance, when } from "../lib/times.js";
import { badge, banner, button, dialog, facts, heading, padded, panel, table } from "../lib/ui.js";

/**
 * @typedef {{name: string, address: string, url?: string}} Peer
 * @typedef {{name: string, url: string, answers: boolean, error: string}} GlobalNode
 * @typedef {{name: string, in_force: boolean, failing_since?: string, reason?: string}} FileSet
 * @typedef {{name?: string, status?: string, peers?: Peer[], peersMissing?: number, peersExpected?: number, globalNodes?: GlobalNode[]}} Cluster
 * @typedef {{uptime: string, versionInfo?: {version: string}, cluster?: Cluster, config?: {original: string}}} Status
 */

const RELOAD_TIMEOUT_MS = 60000;
const CONFIRMATION_MS = 30000; // How long the view confirms a reload.
const FILE_SETS = { configuration: "Configuration", certificates: "Certificates", web: "Web configuration", cluster: "Cluster files", receivers: "Receiver files" };
let reloadedAt = 0;

/** Reloads the configuration. The node reports a failed reload as plain text, and other errors as JSON. */
async function reload() {
  reloadedAt = 0;
  const response = await send("-/reload", { method: "POST" }, timeoutSignal(RELOAD_TIMEOUT_MS));
  if (!response.ok) {
    const isJson = response.headers.get("Content-Type")?.includes("json");
    throw new Error((isJson ? (await response.json()).error : await response.text()) || `HTTP ${response.status}`);
  }
  reloadedAt = Date.now();
}

function confirmReload() {
  dialog("Reload the configuration?", [element("p", {}, "This node reads its configuration files again. If a file is invalid, its previous version stays active. Other nodes are not reloaded.")],
    { text: "Reload", run: reload });
}

/**
 * @param {Cluster} cluster
 * @param {FileSet[]} files
 * @returns {string[]}
 */
function problems({ peersMissing: missing = 0, peersExpected: expected = 0, globalNodes: all = [] }, files) {
  const unreachable = all.filter(g => !g.answers).length, found = [];
  if (missing) found.push(`${missing} of ${count(expected, "expected peer")} ${missing === 1 ? "is" : "are"} missing.`);
  if (unreachable) {
    found.push(unreachable < all.length
      ? `${unreachable} of ${all.length} global nodes ${unreachable === 1 ? "is" : "are"} unreachable. A reachable node can still page for this site.`
      : "No global node is reachable. Critical alerts are queued on this edge until it reconnects.");
  }
  if (files.some(f => !f.in_force)) found.push("Some files failed to load, so their previous version is still active.");
  return found;
}

/**
 * @param {Status} s
 * @param {import("../lib/node_info.js").NodeInfo} info
 */
function nodePanel(s, info) {
  /** @type {[string, ...(Node | string)[]][]} */
  const rows = [["Name", info.node], ["Tier", edge ? "Edge" : "Global"]];
  if (info.site) rows.push(["Site", info.site]);
  if (s.cluster?.name && s.cluster.name !== info.node) rows.push(["Peer name", s.cluster.name]);
  if (s.versionInfo?.version) rows.push(["Version", s.versionInfo.version]);
  rows.push(["Uptime", `${timeDistance(s.uptime)}, since `, when(s.uptime)]);
  if (edge) rows.push(["Cluster", s.cluster?.status || "none"]);
  return panel("This node", [padded(facts(rows))], element("a", { href: "metrics" }, "View metrics"));
}

/** @param {Cluster} cluster */
function peersPanel(cluster) {
  const peers = (cluster.peers || []).filter(p => p.name !== cluster.name);
  return panel("Peers", [peers.length ? table("Peers", [
    { name: "Name", kind: "bare", cell: p => p.url ? link(`${p.url.replace(/\/$/, "")}/#/status`, p.name) : p.name },
    { name: "Address", kind: "bare", cell: p => p.address },
  ], peers) : element("p", { class: "empty" }, "This node has no peers.")]);
}

/** @param {GlobalNode[]} nodes */
function globalNodesPanel(nodes) {
  return panel("Global nodes", [table("Global nodes", [
    { name: "Name", kind: "bare", cell: g => g.name },
    { name: "Connection", kind: "bare", cell: g => g.answers ? badge("Reachable", "fine", "check")
      : [badge("Unreachable", "critical", "warning"), element("div", { class: "text soft" }, g.error || "")] },
  ], nodes)]);
}

/** @param {FileSet[]} files */
function filesPanel(files) {
  return panel("Files", [table("Files", [
    { name: "Name", kind: "bare", cell: f => labelOf(FILE_SETS, f.name) },
    { name: "Last load", kind: "bare", cell: f => f.in_force ? badge("Loaded", "fine", "check")
      : [badge("Failed", "critical", "warning"), ...(f.failing_since ? [" since ", when(f.failing_since)] : []), element("div", { class: "text soft" }, f.reason || "")] },
  ], files)]);
}

/** @returns {Promise<Node[]>} */
export async function status() {
  /** @type {Status} */
  const s = await callApi("api/v2/status"), { cluster = {} } = s;
  /** @type {[import("../lib/node_info.js").NodeInfo, {files: FileSet[]}, import("./status_answer.js").Answer | undefined]} */
  const [info, { files }, answer] = await Promise.all([nodeInfo(), callApi("api/tocsin/v1/files"), edge ? undefined : loadAnswer()]);
  const found = problems(cluster, files);
  const standby = edge && info.site ? [await standbyPanel()] : [];
  document.title = "Status";
  return [
    heading("Status", { news: [answer?.summary ?? "", ...found].join(" ").trim(),
      actions: [button("Reload configuration", confirmReload, { shape: "history", denied: info.denied["config.reload"], attributes: { id: "reload" } })] }),
    element("div", {}, ...(Date.now() - reloadedAt < CONFIRMATION_MS ? [banner("fine", "The configuration was reloaded.")] : []),
      ...found.map(text => banner("critical", text))),
    element("div", { class: "status-panels" }, ...(answer ? answerPanels(answer) : standby)),
    element("div", { class: "grid status-panels" }, element("div", {}, nodePanel(s, info), filesPanel(files)),
      element("div", {}, ...(cluster.globalNodes?.length ? [globalNodesPanel(cluster.globalNodes)] : []), answer ? nodesPanel(answer) : peersPanel(cluster))),
    ...(s.config?.original ? [panel("Configuration", [padded(element("pre", { tabindex: "0" }, s.config.original))])] : []),
  ];
}
