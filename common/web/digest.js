/* The view of a digest: the incidents that one message has paged for, and a button that acknowledges all of them. */
import { fullTitle, home, outcome } from "./incident.js";
import { callApi, count, element, linkKey } from "./page.js";
import { when } from "./times.js";

/**
 * @typedef {import("./incident.js").Incident} Incident
 * @typedef {{id: string, sent_at: string, missing: number, you: string, by_link: boolean, incidents: Incident[]}} Digest
 */

const STATES = { triggered: "Triggered", acknowledged: "Acknowledged", resolved: "Resolved" };
const SEVERITY_ORDER = ["critical", "error", "warning", "info"];
const SHOWN_MAX = 500; // Maximum number of incidents to list for each state, so that a phone stays responsive.

/**
 * The digest's key is also valid for each of its incidents, so the links pass it on.
 * @param {Incident} i
 * @returns {HTMLElement}
 */
function row(i) {
  const href = `#/incidents/${encodeURIComponent(i.id)}${linkKey() ? `?key=${encodeURIComponent(linkKey())}` : ""}`;
  return element("li", { class: `item ${i.state === "resolved" ? "" : i.severity}`, "data-key": i.id },
    element("div", {}, element("a", { class: "name", href }, fullTitle(i)), " ", element("span", { class: "badge" }, i.severity)),
    element("div", { class: "who" }, element("strong", {}, i.affected_sites.join(", ")), ` · ${i.team}`,
      i.state === "acknowledged" ? ` · acknowledged by ${i.acked_by}` : ""));
}

/**
 * @param {string} name
 * @param {Incident[]} some
 * @returns {HTMLElement[]}
 */
function section(name, some) {
  if (!some.length) return [];
  /** @type {(i: Incident) => number} */
  const rank = i => (SEVERITY_ORDER.indexOf(i.severity) + 5) % 5;
  const shown = some.sort((a, b) => rank(a) - rank(b)).slice(0, SHOWN_MAX), left = some.length - shown.length;
  return [element("h2", { "data-key": `${name} head` }, `${name} (${some.length})`),
    element("ul", { class: "plain list incidents", "data-key": name }, ...shown.map(row)),
    ...(left ? [element("p", {}, `${count(left, "more incident")} not shown. To list all of them, run tocsinctl digest show.`)] : [])];
}

/**
 * @param {string} id
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {Promise<HTMLElement[]>}
 */
export async function digest(id, act) {
  const path = `api/v1/digests/${encodeURIComponent(id)}`;
  /** @type {Digest} */
  const d = await callApi(path);
  const triggered = d.incidents.filter(i => i.state === "triggered").length, head = `Digest of ${count(d.incidents.length + d.missing, "incident")}`;
  const button = element("button", { type: "button", id: "ack", class: "first", "aria-keyshortcuts": "y" }, "Acknowledge all");
  button.addEventListener("click", () => act(async () => {
    const { text, bad } = outcome("ack", await callApi(`${path}/ack`, { comment: "" }));
    if (bad) throw new Error(text);
  }));
  document.title = `${triggered ? `● ${triggered} · ` : ""}Digest`;
  return [
    element("h1", { "data-news": `${head}, ${triggered} unacknowledged` }, head),
    element("p", {}, "Sent at ", when(d.sent_at), `. ${triggered || "None"} of them ${triggered === 1 ? "is" : "are"} unacknowledged.`),
    ...(d.missing ? [element("p", { class: "wrong", role: "status" }, `${count(d.missing, "incident")} of this digest cannot be shown by this node.`)] : []),
    ...(d.incidents.some(i => i.state === "triggered" || i.called) ? [element("div", { class: "acts" }, button)] : []),
    ...(d.by_link ? [element("p", { class: "soft" }, `You are responding as ${d.you}, using the link from your page. `,
      element("a", { href: `${home}#/incidents` }, "Log in"), " for full access.")] : []),
    ...Object.entries(STATES).flatMap(([state, name]) => section(name, d.incidents.filter(i => i.state === state))),
  ];
}
