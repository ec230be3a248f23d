/* The view of a digest: the incidents that one message has paged for, and a button that acknowledges all of them. */
import { home } from "../frame/link_prefix.js";
import { outcome } from "./incident.js";
import { incidentTable } from "./incident_table.js";
import { outageNotice } from "./outage_notice.js";
import { callApi, count, element } from "../lib/page.js";
import { when } from "../lib/times.js";
import { banner, button, heading, padded, panel } from "../lib/ui.js";

/**
 * @typedef {import("./incident_table.js").Row} Row
 * @typedef {{id: string, sent_at: string, missing: number, you: string, by_link: boolean, incidents: Row[], denied?: {ack?: string},
 *   unreachable?: import("./outage_notice.js").Unreachable}} Digest
 */

const STATES = { triggered: "Triggered", acknowledged: "Acknowledged", resolved: "Resolved" };
const SEVERITY_ORDER = ["critical", "error", "warning", "info"];
const SHOWN_MAX = 200; // Maximum number of incidents to list for each state, so that a phone stays responsive.

/**
 * @param {string} name
 * @param {Row[]} incidents
 * @returns {HTMLElement[]}
 */
function section(name, incidents) {
  if (!incidents.length) return [];
  /** @type {(i: Row) => number} */
  const rank = i => (SEVERITY_ORDER.indexOf(i.severity) + 5) % 5; // Other severities sort last.
  const shown = incidents.sort((a, b) => rank(a) - rank(b)).slice(0, SHOWN_MAX), left = incidents.length - shown.length;
  const result = panel(`${name} (${incidents.length})`, [incidentTable(shown, undefined, { label: `${name} incidents` }),
    ...(left ? [padded(`${count(left, "more incident")} not shown. To list all of them, run tocsinctl digest show.`)] : [])]);
  result.dataset.key = name; // The title changes with the count.
  return [result];
}

/**
 * @param {string} id
 * @param {import("./incident_table.js").Run} run
 * @returns {Promise<HTMLElement[]>}
 */
export async function digest(id, run) {
  const path = `api/v1/digests/${encodeURIComponent(id)}`;
  /** @type {Digest} */
  const d = await callApi(path);
  const triggered = d.incidents.filter(i => i.state === "triggered").length, title = `Digest of ${count(d.incidents.length + d.missing, "incident")}`;
  const ack = button("Acknowledge all", () => run(async () => {
    const { text, bad } = outcome("ack", await callApi(`${path}/ack`, { comment: "" }));
    if (bad) throw new Error(text);
  }), { shape: "eye", denied: d.denied?.ack, attributes: { id: "ack", class: "first digest-ack", "aria-keyshortcuts": "y" } });
  document.title = `${triggered ? `● ${triggered} · ` : ""}Digest`;
  return [
    heading(title, { news: `${title}, ${triggered} unacknowledged`,
      about: ["Sent at ", when(d.sent_at), `. ${triggered || "None"} of them ${triggered === 1 ? "is" : "are"} unacknowledged.`],
      actions: d.incidents.some(i => i.state === "triggered" || i.called) ? [ack] : [] }),
    ...outageNotice(d),
    ...(d.missing ? [banner("warning", `This node cannot show ${count(d.missing, "incident")} of this digest.`)] : []),
    ...(d.by_link ? [element("p", { class: "soft" }, `You are responding as ${d.you}, using the link from your page. `,
      element("a", { href: `${home}#/incidents` }, "Log in"), " for full access.")] : []),
    ...Object.entries(STATES).flatMap(([state, name]) => section(name, d.incidents.filter(i => i.state === state))),
  ];
}
