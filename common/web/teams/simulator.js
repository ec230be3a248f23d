/* The "Who would be paged?" form. Its input is kept in the URL, so that a result can be shared. */
import { parse, split } from "../lib/matchers.js";
import { ApiError, callApi, element } from "../lib/page.js";
import { isCurrent } from "../frame/places.js";
import { allSites } from "../status/sharing.js";
import { simulationResult } from "./simulator_result.js";
import { emptyState, field, refreshView, select, sentence, tabs } from "../lib/ui.js";

/**
 * The result for the displayed URL. A refresh reuses it, because a simulation is expensive for the node.
 * @type {{address: string, result: import("./simulator_result.js").Simulation | string} | undefined}
 */
let last;

/** @param {URLSearchParams} asked */
export function wantsSimulator(asked) {
  return asked.get("tab") === "simulate";
}

/**
 * @param {string} base The address of the view.
 * @param {string} text The name of the view's first tab.
 * @param {URLSearchParams} asked
 */
export function simulatorTabs(base, text, asked) {
  const current = wantsSimulator(asked);
  return tabs([{ text, href: base, current: !current }, { text: "Who would be paged?", href: `${base}?tab=simulate`, current }]);
}

/** @param {string} text */
function parseLabel(text) {
  try {
    const m = parse(text);
    return m.isEqual && !m.isRegex ? m : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Returns the simulation, or the reason why the node rejected it.
 * @param {URLSearchParams} asked
 * @returns {Promise<import("./simulator_result.js").Simulation | string>}
 */
async function simulate(asked) {
  const labels = new Map();
  for (const text of split(asked.get("labels") || "")) {
    const label = parseLabel(text);
    if (!label) return `Invalid label: ${text}. Use the format name="value", and separate labels with commas.`;
    labels.set(label.name, label.value);
  }
  return callApi("api/v1/simulate", { labels: Object.fromEntries(labels), site: asked.get("site") || "", at: asked.get("at") || "" }).catch(e => {
    if (e instanceof ApiError && e.status >= 400 && e.status < 500 && e.status !== 401) return sentence(e.message);
    throw e;
  });
}

/**
 * Converts a time to the value of a "datetime-local" input.
 * @param {string} time
 */
function localValue(time) {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? "" : new Date(date.getTime() - date.getTimezoneOffset() * 60e3).toISOString().slice(0, 16);
}

/**
 * @param {string} base
 * @param {URLSearchParams} asked
 * @param {string} example The labels to show if the URL has none.
 * @param {string[]} sites
 */
function form(base, asked, example, sites) {
  const chosen = asked.get("site") || "", names = [...new Set([...sites, chosen])].filter(name => name).sort();
  const labels = /** @type {HTMLInputElement} */ (element("input",
    { id: "labels", value: asked.get("labels") ?? example, required: "", autocapitalize: "off", autocomplete: "off", spellcheck: "false" }));
  const site = select("site", [["", "Not specified"], ...names.map(name => /** @type {[string, string]} */ ([name, name]))], chosen);
  const at = /** @type {HTMLInputElement} */ (element("input",
    { id: "at", type: "datetime-local", min: "2000-01-02T00:00", max: "2099-12-30T00:00", value: localValue(asked.get("at") || "") }));
  const e = element("form", { class: "card simulator" },
    field("Alert labels", labels, 'For example, alertname="DiskFull", team="storage"'), field("Site", site),
    field("Time", at, "In your time zone. The default is now."), element("button", { id: "simulate", class: "first" }, "Simulate"));
  e.addEventListener("submit", event => {
    event.preventDefault();
    const input = { tab: "simulate", labels: labels.value, ...(site.value && { site: site.value }), ...(at.value && { at: new Date(at.value).toISOString() }) };
    const address = `${base}?${new URLSearchParams(input).toString().replace(/\+/g, "%20")}`;
    last = undefined;
    if (address === location.hash) refreshView();
    else location.hash = address;
  });
  return e;
}

/**
 * @param {string} base The address of the view.
 * @param {URLSearchParams} asked
 * @param {string} owns The matchers of the view's team, from which the example labels are made.
 * @param {string} [team]
 * @returns {Promise<Node[]>}
 */
export async function simulator(base, asked, owns, team) {
  const address = location.hash, example = ['alertname="Example"', 'severity="critical"', ...split(owns).filter(parseLabel)].join(", ");
  const sites = allSites(await callApi("api/v1/sites"));
  const input = form(base, asked, example, sites.map(s => s.site));
  if (!asked.has("labels")) return [input, emptyState("route", "Enter the labels of an alert", "The simulation shows who would be paged and when. It sends no pages.")];
  if (last?.address !== address || !isCurrent()) last = { address, result: await simulate(asked) };
  const { result } = last;
  return [input, ...(typeof result === "string" ? [element("p", { class: "wrong", role: "alert" }, result)] : simulationResult(result, team))];
}
