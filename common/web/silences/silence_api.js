/* Loads and saves silences. */
import { parse, split, write } from "../lib/matchers.js";
import { nodeInfo } from "../lib/node_info.js";
import { ApiError, callApi } from "../lib/page.js";
import { edge } from "../tier.js";

/**
 * @typedef {{id: string, matchers: import("../lib/matchers.js").Matcher[], startsAt: string, endsAt: string, createdBy: string, comment: string,
 *   status: {state: string}, annotations?: Record<string, string>, teams?: string[] | undefined, denied?: Record<string, string>,
 *   local?: {site: string, url: string, matchers: string[]}}} Silence
 */

let lastWarning = { id: "", text: "" }; // The node's warning about the most recently saved silence.

/**
 * Returns the node's warning about a silence that the user has just saved, or "".
 * @param {string} id
 */
export function warningFor(id) {
  return lastWarning.id === id ? lastWarning.text : "";
}

/**
 * Returns true for an edge's copy of a global silence. Only copies have version 8 UUIDs.
 * @param {Silence} s
 */
export function isCopy(s) {
  return edge && s.id[14] === "8";
}

/**
 * Adds the details that Alertmanager's API does not report. These are the teams to which a global silence is limited,
 * and the actions that the user may not perform.
 * @param {Silence[]} some
 * @returns {Promise<Silence[]>}
 */
export async function withDetails(some) {
  /** @type {[import("../lib/node_info.js").NodeInfo, {silences: Pick<Silence, "id" | "teams" | "denied">[]}]} */
  const [{ denied }, details] = await Promise.all([nodeInfo(), edge || !some.length ? { silences: [] } : callApi("api/v1/silences")]);
  const byId = new Map(details.silences.map(s => [s.id, s]));
  const copyError = denied["silence.change_copy"], forCopies = copyError ? { "silence.save": copyError, "silence.expire": copyError } : {};
  // Recreating an expired silence does not edit it, so only the user's role matters.
  return some.map(s => ({ ...s, teams: byId.get(s.id)?.teams,
    denied: { ...(s.status.state === "expired" ? {} : isCopy(s) ? forCopies : byId.get(s.id)?.denied), ...denied } }));
}

/**
 * Adds the sites' local silences to the global ones, and applies the view's site, team and severity to both.
 * @param {Silence[]} global
 * @param {URLSearchParams} address
 * @returns {Promise<{all: Silence[], omitted: number}>}
 */
export async function withLocal(global, address) {
  const scope = [...address].filter(([name]) => ["site", "team", "severity"].includes(name)), wanted = split(address.get("filter") || "").map(one => write(parse(one)));
  /** @type {{silences: {id: string}[], local_omitted?: number,
   *   local_silences?: Record<"id" | "site" | "state" | "matchers" | "created_by" | "comment" | "starts_at" | "ends_at" | "edge_url", string>[]}} */
  const found = await callApi(`api/v1/silences?${new URLSearchParams([["local", "true"], ...scope])}`);
  const passing = new Set(found.silences.map(s => s.id));
  const local = (found.local_silences || []).map(s => ({ id: s.id, matchers: [], startsAt: s.starts_at, endsAt: s.ends_at, createdBy: s.created_by,
    comment: s.comment, status: { state: s.state }, local: { site: s.site, url: s.edge_url, matchers: split(s.matchers) } }));
  return { omitted: found.local_omitted || 0, all: [...global.filter(s => !scope.length || s.status.state === "expired" || passing.has(s.id)),
    ...local.filter(s => wanted.every(one => s.local.matchers.includes(one))).sort((a, b) => a.endsAt.localeCompare(b.endsAt))] };
}

/**
 * @param {string} id
 * @returns {Promise<Silence>}
 */
export async function fetchSilence(id) {
  const found = await callApi(`api/v2/silence/${encodeURIComponent(id)}`).catch(e => {
    throw e instanceof ApiError && e.status === 404 ? new ApiError(404, "Silence not found. Expired silences are deleted after the retention period.") : e;
  });
  return (await withDetails([found]))[0] || found;
}

/**
 * @param {Silence} s
 * @param {object} change
 * @returns {Promise<{silenceID: string}>}
 */
export async function save(s, change) {
  const { id, matchers: m, startsAt, endsAt, createdBy, comment } = s;
  const response = await callApi("api/v2/silences", { ...(id ? { id } : {}), matchers: m, startsAt, endsAt, createdBy, comment, ...change });
  lastWarning = { id: response.silenceID, text: response.warning || "" };
  return response;
}
