/* Suggests label names and values for the matchers of a silence. A text area cannot have a datalist, so the suggestions are buttons. */
import { matcherCompletions } from "../lib/complete.js";
import * as matchers from "../lib/matchers.js";
import { count, element } from "../lib/page.js";
import { button } from "../lib/ui.js";

const DEBOUNCE_MS = 100; // Debounce delay after the last keystroke.
const MAX_SHOWN = 8;
const FINISHED = /[=~]\s*"(?:[^"\\]|\\.)*"$/;

/**
 * Splits the text around the unfinished matcher at the end of the cursor's line. If there is none, a new line begins there.
 * @param {string} text
 * @param {number} cursor
 */
function around(text, cursor) {
  const end = `${text}\n`.indexOf("\n", cursor), head = text.slice(0, end).trimEnd(), after = text.slice(end);
  const line = text.slice(0, end).split("\n").at(-1)?.trim() || "", last = matchers.split(line).at(-1) || "";
  return last && line.endsWith(last) && !FINISHED.test(last) ? { before: head.slice(0, -last.length), typed: last, after }
    : { before: head && `${head}\n`, typed: "", after };
}

/**
 * Creates the suggestions for a text area, and updates them as the user types or moves the cursor.
 * @param {HTMLTextAreaElement} area
 * @returns {HTMLElement}
 */
export function suggestions(area) {
  const list = element("div", { id: "suggestions", class: "suggestions", role: "group", "aria-label": "Suggestions" });
  let timer = 0, requested = "";
  const current = () => around(area.value, area.selectionEnd);
  /** @param {string} completion */
  const insert = completion => {
    const { before, after } = current();
    area.value = before + completion + after;
    area.focus();
    area.selectionStart = area.selectionEnd = before.length + completion.length;
    area.dispatchEvent(new Event("input"));
  };
  const update = async () => {
    const { before, typed, after } = current(), request = JSON.stringify([before, typed, after]);
    if (request === requested) return;
    requested = request;
    const others = matchers.split((before + after).replace(/\n+/g, ","));
    // Nothing can follow a list in braces. Errors are ignored, because the preview reports them.
    const all = area.value.trim().startsWith("{") ? [] : await matcherCompletions(others, typed).catch(() => []);
    if (request !== requested) return;
    const found = all.filter(([text]) => !others.some(one => one.startsWith(text))), isValue = FINISHED.test(found[0]?.[0] || "");
    list.replaceChildren(element("small", {}, !found.length ? "No suggestions" : isValue ? "Values:" : "Labels:"),
      ...found.slice(0, MAX_SHOWN).map(([text, n]) => {
        const { name, value } = matchers.parse(isValue ? text : `${text}"`);
        return button(isValue ? value : name, () => insert(text), { attributes: { title: count(n, "alert") } });
      }), found.length > MAX_SHOWN ? element("small", {}, "Type to see more.") : "");
  };
  for (const event of ["input", "click", "keyup"]) area.addEventListener(event, () => {
    clearTimeout(timer);
    timer = setTimeout(update, DEBOUNCE_MS);
  });
  area.selectionStart = area.selectionEnd = area.value.length;
  update();
  return list;
}
