/* The table of audit log entries, whose rows expand to show all fields. */
import { ACTIONS, LOGIN_KINDS, OUTCOMES, TRIGGERS } from "./audit_text.js";
import { count, element, labelOf } from "../lib/page.js";
import { edge } from "../tier.js";
import { exact } from "../lib/times.js";
import { badge, button, facts, person, sentence, table } from "../lib/ui.js";

/**
 * @typedef {{path: string, sha256?: string, state?: string, active_sha256?: string}} LoadedFile
 * @typedef {{at: string, position: string, action: string, user: string, by: string, outcome: string, login?: string, object?: string,
 *   from?: string, forwarded_for?: string, method?: string, path?: string, status?: number, request?: string, reason?: string,
 *   incidents?: {id?: string, status: number}[], trigger?: string, files?: LoadedFile[], left_out?: number}} Entry
 * @typedef {import("../lib/ui.js").Child} Child
 */

const SHORT_ID_LENGTH = 8;
const OBJECT_VIEWS = new Map([["incident", "incidents"], ["silence", "silences"], ["digest", "digests"], ["schedule", "schedules"]]);

/**
 * @param {string} view
 * @param {string} id
 * @param {string} text
 */
function linkTo(view, id, text) {
  return element("a", { href: `#/${view}/${encodeURIComponent(id)}` }, text);
}

/**
 * Returns the object of an entry, as a link if it has a view.
 * @param {Entry} entry
 * @returns {Child}
 */
function objectOf({ action, object = "", path = "", status, incidents, files }) {
  const kind = action.split(".")[0] || "", view = OBJECT_VIEWS.get(kind), schedule = /^\/api\/v1\/schedules\/([^/]+)\/overrides/.exec(path)?.[1];
  if (incidents && action === "incident.bulk") {
    const failed = incidents.filter(i => i.status >= 400).length;
    return count(incidents.length, "incident") + (failed ? `, ${failed} failed` : "");
  }
  if (files) return count(files.length, "file");
  if (status === 404 || !object) return object;
  if (schedule && !edge) return linkTo("schedules", schedule, `schedule ${schedule}`);
  const short = /^[0-9a-f-]{16,}$/.test(object) ? object.slice(0, SHORT_ID_LENGTH) : object;
  return view ? linkTo(view, object, `${kind} ${short}`) : short;
}

/**
 * @param {Entry} entry
 * @returns {Child[]}
 */
function actor({ user, by, method }) {
  return [user ? person(user) : element("span", { class: "soft" }, method ? "Anonymous" : by ? "Unknown" : "System"),
    ...(by ? [" ", element("small", { class: "nowrap" }, `via ${labelOf(LOGIN_KINDS, by)}`)] : [])];
}

/** @param {LoadedFile} file */
function fileItem({ path, sha256, state, active_sha256 }) {
  return element("li", {}, path, ...(state ? [" ", badge(state, state === "rejected" ? "warning" : "neutral")] : []),
    ...(sha256 ? [element("code", {}, `SHA-256 ${sha256}`)] : []), ...(active_sha256 ? [element("code", {}, `Active version ${active_sha256}`)] : []));
}

/**
 * @param {Entry} e
 * @returns {HTMLElement}
 */
function details(e) {
  /** @type {(text: string | undefined) => Child} */
  const code = text => text ? element("code", {}, text) : "";
  /** @type {(items: HTMLElement[] | undefined) => Child} */
  const list = items => items?.length ? element("ul", { class: "plain" }, ...items) : "";
  /** @type {[string, Child][]} */
  const rows = [
    ["Reason", e.reason ? element("span", { class: "text" }, sentence(e.reason)) : ""],
    ["Time", e.at],
    ["Action", code(e.action)],
    ["User", e.user],
    ["Login name", e.login || ""],
    ["Object", code(e.object)],
    ["Address", e.from || ""],
    ["Forwarded for", e.forwarded_for ? `${e.forwarded_for} (unverified)` : ""],
    ["Request", code(e.method && `${e.method} ${e.path}`)],
    ["Response", e.status ? `HTTP ${e.status}` : e.outcome === "unknown" ? "The client disconnected first. The change may still have been applied." : ""],
    ["Request body", e.request ? element("pre", { tabindex: "0" }, e.request) : ""],
    ["Incidents", list(e.incidents?.map(({ id = "", status }) => element("li", {}, linkTo("incidents", id, id), ` HTTP ${status}`)))],
    ["Trigger", labelOf(TRIGGERS, e.trigger || "")],
    ["Files", list(e.files?.map(fileItem))],
    ["Not recorded", e.left_out ? `${count(e.left_out, "rejected attempt")} before this entry exceeded the rate limit.` : ""],
  ];
  return facts(rows.filter(row => row[1]));
}

/** @param {Entry} entry */
function detailsButton(entry) {
  const toggle = button("", () => {
    const row = toggle.closest("tr"), open = toggle.getAttribute("aria-expanded") !== "true";
    toggle.setAttribute("aria-expanded", String(open));
    if (open) row?.after(element("tr", { class: "audit-details" }, element("td", { class: "wide", colspan: String(COLUMNS.length) }, details(entry))));
    else row?.nextElementSibling?.remove();
  }, { shape: "right", attributes: { "aria-expanded": "false", "aria-label": "Details", title: "Details" } });
  return toggle;
}

/** @type {import("../lib/ui.js").Column<Entry>[]} */
const COLUMNS = [
  { name: "Time", kind: "bare audit-time", cell: e => exact(e.at) },
  { name: "User", kind: "bare audit-user", cell: actor },
  { name: "Action", kind: "bare audit-action", cell: e => Object.hasOwn(ACTIONS, e.action) && ACTIONS[e.action] || e.action },
  { name: "Object", kind: "bare audit-object", cell: objectOf },
  { name: "Outcome", kind: "bare audit-outcome", cell: e => [badge(...OUTCOMES.get(e.outcome) || [e.outcome, "neutral", "help"]),
    ...(e.left_out ? [" ", badge(`${e.left_out} not recorded`, "warning")] : [])] },
  { name: "Address", kind: "optional soft", cell: e => e.from || "" },
  { name: "Details", kind: "bare audit-toggle", cell: detailsButton },
];

/**
 * @param {Entry[]} entries
 * @returns {HTMLElement}
 */
export function auditTable(entries) {
  return table("Audit log entries", COLUMNS, entries, e => ({ "data-position": e.position }));
}
