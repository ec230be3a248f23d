/* Shows and edits a user's notification rules, with one list for each urgency. */
import { saveSetting } from "../editors/edited.js";
import { element } from "../lib/page.js";
import { duration } from "../lib/paging_text.js";
import { button, dialog, facts, select } from "../lib/ui.js";

/** @typedef {import("./profile.js").Rule} Rule */

const MINUTE_MS = 60000;
const DELAYS_MS = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 15, 20, 25, 30, 45, 60].map(minutes => minutes * MINUTE_MS);

/** @type {(ms: number) => string} */
const delayText = ms => ms ? `After ${duration(ms)}` : "Immediately";

/** @param {Rule[]} rules */
export function rulesSummary(rules) {
  /** @type {(low: boolean) => HTMLElement[]} */
  const lines = low => rules.filter(r => r.low_urgency === low).sort((a, b) => a.after_ms - b.after_ms)
    .map(r => element("div", {}, `${delayText(r.after_ms)}: `, element("strong", {}, r.receiver)));
  const low = lines(true);
  return facts([["High urgency", ...lines(false)], ["Low urgency", ...(low.length ? low : ["The same, without phone calls"])]]);
}

/**
 * Returns a rule in the form that the configuration files use.
 * @param {Rule} rule
 */
function writtenRule({ receiver, after_ms: ms, low_urgency: low }) {
  const after = ms % 1000 ? `${ms}ms` : ms % MINUTE_MS ? `${ms / 1000}s` : `${ms / MINUTE_MS}m`;
  return { receiver, ...(ms ? { after } : {}), ...(low ? { urgency: "low" } : {}) };
}

/**
 * Creates the controls that change `rule` in place.
 * @param {import("./profile.js").Profile} profile
 * @param {Rule} rule
 * @param {string} id
 * @param {() => void} remove
 */
function ruleRow(profile, rule, id, remove) {
  const delays = [...new Set([...DELAYS_MS, rule.after_ms])].sort((a, b) => a - b);
  const delay = select(`${id}-delay`, delays.map(ms => [String(ms), delayText(ms)]), String(rule.after_ms));
  const receiver = select(`${id}-receiver`, profile.receivers.map(r => [r.name, r.missing_contact ? `${r.name} (needs ${r.missing_contact})` : r.name]), rule.receiver);
  delay.setAttribute("aria-label", "Delay");
  receiver.setAttribute("aria-label", "Contact method");
  delay.addEventListener("change", () => { rule.after_ms = Number(delay.value); });
  receiver.addEventListener("change", () => { rule.receiver = receiver.value; });
  return element("li", {}, delay, receiver, button("", remove, { shape: "cross", attributes: { id: `${id}-remove`, "aria-label": "Remove rule", title: "Remove rule" } }));
}

/**
 * @param {import("./profile.js").Profile} profile
 * @param {Set<Rule>} rules The rules of both urgencies, which the controls change.
 * @param {boolean} low
 */
function ruleList(profile, rules, low) {
  const id = low ? "low" : "high", list = element("ol", { class: "plain" });
  const own = () => [...rules].filter(r => r.low_urgency === low);
  const render = () => list.replaceChildren(...own().map((rule, n) => ruleRow(profile, rule, `${id}-${n}`, () => {
    rules.delete(rule);
    render();
    add.focus();
  })));
  const add = button("Add rule", () => {
    const last = own().at(-1);
    rules.add({ receiver: profile.receivers[0]?.name || "", after_ms: last ? last.after_ms + 5 * MINUTE_MS : 0, low_urgency: low });
    render();
    list.lastElementChild?.querySelector("select")?.focus();
  }, { shape: "plus", attributes: { id: `${id}-add` } });
  render();
  return element("fieldset", { class: "profile-rules" }, element("legend", {}, low ? "Low urgency" : "High urgency"),
    element("small", {}, low ? "If this list is empty, the rules above apply without phone calls." : "Later rules apply until someone acknowledges."), list, add);
}

/** @param {import("./profile.js").Profile} profile */
export function openRules(profile) {
  const rules = new Set(structuredClone(profile.rules));
  dialog("Change notification rules", [ruleList(profile, rules, false), ruleList(profile, rules, true)],
    { text: "Save", run: () => saveSetting(profile.notify, [...rules].map(writtenRule)) });
}
