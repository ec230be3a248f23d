/* Autocompletion for matcher inputs. It suggests label names and then values, each with the number of matching
 * alerts. */
import * as matchers from "./matchers.js";
import { callApi, count, element } from "./page.js";

const DEBOUNCE_MS = 50; // Debounce delay after the last keystroke.
const VALUE = /^\s*("(?:[^"\\]|\\.)*"|[^=!~"\s{]+)\s*(!?=)\s*"?([^"]*)$/s;

/**
 * Returns the index at which the last matcher, the one being typed, begins.
 * @param {string} text
 * @returns {number}
 */
function lastMatcherStart(text) {
  let quoted = false, from = 0;
  for (let i = 0; i < text.length; i++) {
    if (quoted && text[i] === "\\") i++;
    else if (text[i] === '"') quoted = !quoted;
    else if (text[i] === "," && !quoted) from = i + 1;
  }
  return from;
}

/**
 * Fetches the completions. Each one is the whole input line, because a datalist replaces the entire value.
 * @param {string} text
 * @param {boolean} values True to complete matchers, false to complete only label names.
 * @returns {Promise<[string, number][]>} Each completion with its number of alerts.
 */
async function completions(text, values) {
  const from = lastMatcherStart(text), head = text.slice(0, from) + (from ? " " : ""), typed = text.slice(from).trim();
  const value = values ? VALUE.exec(typed) : null, name = value ? matchers.parse(`${value[1]}=""`).name : "";
  const params = new URLSearchParams({ name, local: "true", like: value ? value[3] || "" : typed });
  if (values) for (const one of matchers.split(text.slice(0, from))) params.append("filter", one);
  /** @type {{names?: {text: string, alerts: number}[], values?: {text: string, alerts: number}[]}} */
  const found = await callApi(`api/tocsin/v1/labels?${params}`);
  /** @type {(name: string, value: string) => string} */
  const write = (n, v) => matchers.write({ name: n, value: v, isRegex: false, isEqual: value?.[2] !== "!=" });
  return [
    ...(found.names || []).map(n => /** @type {[string, number]} */ ([head + (values ? write(n.text, "").slice(0, -1) : n.text), n.alerts])),
    ...(found.values || []).map(v => /** @type {[string, number]} */ ([head + write(name, v.text), v.alerts])),
  ];
}

/**
 * Fetches the completions for the last matcher of a list. Each one is a whole matcher, or a label name followed by `="`.
 * @param {string[]} earlier The complete matchers, which narrow the suggestions.
 * @param {string} typed
 * @returns {Promise<[string, number][]>} Each completion with its number of alerts.
 */
export async function matcherCompletions(earlier, typed) {
  const found = await completions([...earlier, typed].join(", "), true);
  return found.map(([line, n]) => [line.slice(lastMatcherStart(line)).trim(), n]);
}

/**
 * Creates a datalist for an input and updates it as the user types.
 * @param {HTMLInputElement} input
 * @param {boolean} values
 * @returns {HTMLElement}
 */
export function complete(input, values) {
  const list = element("datalist", { id: `${input.id}-ends` });
  let timer = 0, latest = "";
  const updateList = async () => {
    const text = latest = input.value;
    // Ignore errors, because the matcher may be incomplete. The form reports errors on submit.
    const found = await completions(text, values).catch(() => []);
    if (text === latest) list.replaceChildren(...found.map(([value, n]) => element("option", { value }, count(n, "alert"))));
  };
  input.setAttribute("list", list.id);
  for (const event of ["focus", "input"]) input.addEventListener(event, () => {
    clearTimeout(timer);
    timer = setTimeout(updateList, DEBOUNCE_MS);
  });
  return list;
}
