/* Shows which alerts a silence affects. */
import { now } from "../lib/clock.js";
import * as matchers from "../lib/matchers.js";
import { callApi, count, element } from "../lib/page.js";
import { nodeLink } from "../status/sharing.js";
import { edge } from "../tier.js";
import { sentence } from "../lib/ui.js";

/** @typedef {import("../alerts/alerts.js").List} List */
/** @typedef {{text: (Node | string)[], warning?: string | undefined}} Effect */

const MAX_NAMED = 5; // Maximum number of alerts or incidents named in a sentence.
const MAX_LISTED = 10;

/**
 * Describes the teams to which a global silence is limited.
 * @param {string[]} teams
 * @returns {string}
 */
export function scope(teams) {
  if (!teams.length) return "This silence does not apply to any team, so it has no effect.";
  return `Applies only to ${teams.length === 1 ? "team" : "teams"} ${teams.join(", ")}.`;
}

/**
 * @param {number} n
 * @param {string} names
 * @returns {string}
 */
function previewSentence(n, names) {
  return n ? `This silence affects ${count(n, "alert")}${names && `: ${names}`}.` : "This silence does not affect any current alerts.";
}

/**
 * Links to the silence form at the sites that have matching local alerts.
 * @param {string[]} wanted
 * @returns {Promise<(Node | string)[]>}
 */
export async function edgeFormLinks(wanted) {
  const query = new URLSearchParams([["local", "true"], ["forwarded", "false"], ["by", "site"], ["groups", String(MAX_NAMED)], ["alerts", "1"], ...wanted.map(one => ["filter", one])]);
  /** @type {List | undefined} */
  const found = edge ? undefined : await callApi(`api/tocsin/v1/alerts?${query}`).catch(() => undefined);
  if (!found?.groups.length) return [];
  // The global tier adds the site label, so the alerts lack it at their edge.
  const form = `silences/new?${matchers.filter(wanted.filter(one => matchers.parse(one).name !== "site"))}`;
  return [" To silence local alerts at their site, use the form of its edge: ",
    ...found.groups.flatMap((g, n) => [n ? ", " : "", nodeLink(g.shown[0]?.local?.edge_url, form, g.labels.site || "")]), "."];
}

/**
 * Asks a global node which alerts a silence would mute. The node has to compute this, because a global silence covers
 * only some teams.
 * @param {string[]} wanted
 * @param {string} id ID of the silence being edited, or "".
 * @param {Record<string, string>} [annotations]
 * @returns {Promise<Effect>}
 */
async function globalPreview(wanted, id, annotations) {
  /** @type {{alerts: number, of_other_teams: number, teams?: string[], incidents: {title: string}[], at_edges: boolean, hint?: string, warning?: string,
   *   local?: {alerts: number, of_other_teams: number, incomplete: boolean}}} */
  const found = await callApi("api/v1/silences/preview", { ...(id ? { id } : {}), matchers: wanted.map(matchers.parse), createdBy: "", comment: "",
    annotations, startsAt: new Date(now()).toISOString(), endsAt: new Date(now() + 3600e3).toISOString() });
  const titles = [...new Set(found.incidents.map(i => i.title))], { local } = found, others = found.of_other_teams + (local?.of_other_teams || 0);
  const names = titles.slice(0, MAX_NAMED).join(", ") + (titles.length > MAX_NAMED ? " …" : "");
  const text = [
    !found.alerts && names ? `This silence affects the following incidents: ${names}.`
      : !found.alerts && local ? "This silence does not affect any alerts that page." : previewSentence(found.alerts, names),
    ...(!local ? [] : found.at_edges ? [`It silences ${local.incomplete ? "at least " : ""}${count(local.alerts, "local alert")}.`]
      : ["It does not silence local alerts, because it is too complex for the edges."]),
    ...(found.teams ? [scope(found.teams)] : []),
    ...(others ? [others === 1 ? "1 matching alert belongs to another team and is not silenced."
      : `${others} matching alerts belong to other teams and are not silenced.`] : []),
    ...(found.hint ? [sentence(found.hint)] : []),
  ].join(" ");
  return { text: [text, ...(local && (local.of_other_teams || !found.at_edges) ? await edgeFormLinks(wanted) : [])], warning: found.warning };
}

/**
 * Counts the matching alerts by name. The query uses the matchers exactly as they are saved.
 * @param {string[]} wanted
 * @returns {Promise<List>}
 */
export async function matchingAlerts(wanted) {
  const filter = wanted.map(one => ["filter", matchers.write(matchers.parse(one))]);
  return callApi(`api/tocsin/v1/alerts?${new URLSearchParams([["by", "alertname"], ["groups", String(MAX_LISTED)], ["alerts", "0"], ["local", "true"], ...filter])}`);
}

/**
 * Describes the alerts that a silence would mute right now.
 * @param {string[]} wanted
 * @param {string} id ID of the silence being edited, or "".
 * @param {List} found The result of matchingAlerts.
 * @param {Record<string, string>} [annotations]
 * @returns {Promise<Effect>}
 */
export async function describeEffect(wanted, id, found, annotations) {
  if (!edge) return globalPreview(wanted, id, annotations);
  const names = found.groups.slice(0, MAX_NAMED).map(g => g.labels.alertname || "(no name)").join(", ");
  return { text: [previewSentence(found.alerts, names + (found.matching_groups > MAX_NAMED ? " …" : ""))] };
}

/**
 * Lists the matching alerts by name, with links to the alerts view.
 * @param {string[]} wanted
 * @param {List} [found]
 * @returns {HTMLElement}
 */
export function alertList(wanted, found) {
  if (!found) return element("p", { class: "empty" }, wanted.length ? "No preview is available." : "Alerts that match appear here.");
  if (!found.groups.length) return element("p", { class: "empty" }, "No firing alerts match.");
  const left = found.matching_groups - found.groups.length;
  return element("ul", { class: "plain list matching-alerts" },
    ...found.groups.map(g => element("li", { class: "item" },
      element("a", { href: `#/alerts?${matchers.filter([...new Set([...wanted, ...matchers.of(g.labels)])])}` }, g.labels.alertname || "(no name)"),
      element("span", { class: "soft nowrap" }, count(g.alerts, "alert")))),
    ...(left > 0 ? [element("li", { class: "item soft" }, count(left, "more alert name"))] : []));
}
