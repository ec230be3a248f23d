/* The status view, which shows this node's version, peers, global nodes and configuration. */
import { callApi, count, element, link } from "./page.js";
import { timeDistance, when } from "./times.js";

/** @returns {Promise<Node[]>} */
export async function status() {
  const s = await callApi("api/v2/status");
  document.title = "Status";
  const peers = /** @type {{name: string, address: string, url?: string}[]} */ (s.cluster?.peers || []), missing = s.cluster?.peersMissing || 0;
  const tier = /** @type {{name: string, url: string, answers: boolean, error: string}[]} */ (s.cluster?.globalNodes || []), silent = tier.filter(g => !g.answers);
  /** @type {(name: string, ...lines: HTMLElement[]) => HTMLElement[]} */
  const several = (name, ...lines) => lines.length ? [element("dt", {}, name), element("dd", {}, element("ul", { class: "plain" }, ...lines))] : [];
  const parts = [
    element("h1", {}, "Status"),
    ...(missing ? [element("p", { class: "wrong", "data-news": `${count(missing, "peer")} missing` },
      `${missing} of ${count(s.cluster.peersExpected, "expected peer")} ${missing === 1 ? "is" : "are"} missing.`)] : []),
    ...(silent.length ? [element("p", { class: "wrong", "data-news": `${count(silent.length, "global node")} unreachable` }, silent.length < tier.length
      ? `${silent.length} of ${tier.length} global nodes ${silent.length === 1 ? "is" : "are"} unreachable. A reachable node can still page for this site.`
      : "No global node is reachable. Critical alerts are queued on this edge until it reconnects.")] : []),
    element("dl", { class: "card facts" },
      ...(s.cluster?.name ? [element("dt", {}, "Node"), element("dd", {}, s.cluster.name)] : []),
      element("dt", {}, "Uptime"), element("dd", {}, `${timeDistance(s.uptime)}, since `, when(s.uptime)),
      ...(s.versionInfo?.version ? [element("dt", {}, "Version"), element("dd", {}, s.versionInfo.version)] : []),
      element("dt", {}, "Cluster"), element("dd", {}, s.cluster?.status || "none"),
      ...several("Peers", ...peers.filter(p => p.name !== s.cluster.name).map(p => element("li", {}, p.url ? link(`${p.url.replace(/\/$/, "")}/#/status`, p.name) : p.name, ` · ${p.address}`))),
      ...several("Global nodes", ...tier.map(g => element("li", { class: g.answers ? "" : "triggered" }, `${g.name} ${g.answers ? "is reachable" : `is unreachable${g.error ? `: ${g.error}` : ""}`}`))),
      element("dt", {}, "Metrics"), element("dd", {}, element("a", { href: "metrics" }, "View Prometheus metrics"))),
  ];
  if (s.config?.original) parts.push(element("h2", {}, "Configuration"), element("pre", { class: "card", tabindex: "0" }, s.config.original));
  return parts;
}
