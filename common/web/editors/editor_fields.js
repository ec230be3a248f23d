/* The controls that both editors use. A control changes the value only when the user operates it. */
import { icon } from "../lib/icons.js";
import { displayName } from "../lib/names.js";
import { element } from "../lib/page.js";
import { button, field, select } from "../lib/ui.js";

/** @typedef {import("./editor.js").Events} Events */

/**
 * @param {string} id
 * @param {Record<string, string>} attributes
 * @param {(value: string, checked: boolean) => void} set
 * @param {Events} on
 */
export function input(id, attributes, set, on) {
  const e = /** @type {HTMLInputElement} */ (element("input", { id, autocomplete: "off", ...attributes }));
  e.addEventListener("input", () => {
    set(e.value, e.checked);
    on.changed();
  });
  return e;
}

/**
 * @param {string} id
 * @param {string} text
 * @param {boolean} checked
 * @param {(checked: boolean) => void} set
 * @param {Events} on
 */
export function checkbox(id, text, checked, set, on) {
  return element("label", { class: "choice" }, input(id, { type: "checkbox", ...(checked ? { checked: "" } : {}) }, (_, is) => set(is), on), text);
}

/**
 * Shows a duration as a number and a unit. A value such as 1h30m gets a text field instead.
 * @param {string} id
 * @param {string} label
 * @param {string} value
 * @param {Record<string, string>} units The name of each suffix.
 * @param {(value: string) => void} set
 * @param {Events} on
 */
export function durationField(id, label, value, units, set, on) {
  const [, amount = "", suffix = ""] = /^(\d+)([a-z]+)$/.exec(value) ?? [];
  if (!(suffix in units)) return field(label, input(id, { value, required: "" }, set, on));
  const unit = select(`${id}-unit`, Object.entries(units), suffix);
  const number = input(id, { type: "number", min: "0", required: "", value: amount }, text => set((text || "0") + unit.value), on);
  unit.setAttribute("aria-label", `${label}: unit`);
  unit.addEventListener("change", () => number.dispatchEvent(new Event("input")));
  return element("div", { class: "field" }, element("label", { for: id }, label), element("div", { class: "editor-row" }, number, unit));
}

/**
 * @param {string} id
 * @param {string} label
 * @param {"up" | "down" | "cross"} shape
 * @param {(() => void) | false} press If false, the button is disabled.
 */
export function iconButton(id, label, shape, press) {
  const e = button("", () => press && press(),
    { attributes: { id, class: `icon-button ${shape}`, "aria-label": label, title: label, ...(press ? {} : { disabled: "" }) } });
  e.append(icon(shape === "down" ? "up" : shape));
  return e;
}

/**
 * Returns the buttons that move and remove item `n` of a list. After a removal, the element `${prefix}-add` gets the focus.
 * @param {string} prefix
 * @param {string} name
 * @param {unknown[]} list
 * @param {number} n
 * @param {Events} on
 */
export function itemButtons(prefix, name, list, n, on) {
  /** @type {(direction: "up" | "down", to: number) => HTMLElement} */
  const move = (direction, to) => iconButton(`${prefix}-${n}-${direction}`, `Move ${name} ${direction}`, direction, to in list && (() => {
    list.splice(to, 0, ...list.splice(n, 1));
    on.redraw(`${prefix}-${to}-${to === 0 ? "down" : to === list.length - 1 ? "up" : direction}`);
  }));
  return [move("up", n - 1), move("down", n + 1), iconButton(`${prefix}-${n}-remove`, `Remove ${name}`, "cross", () => {
    list.splice(n, 1);
    on.redraw(`${prefix}-add`);
  })];
}

/**
 * Creates a menu that adds an item. The arrow keys and letters also change a closed menu, so keyboard users confirm with Enter.
 * @param {string} id
 * @param {string} label
 * @param {Record<string, [string, string][]>} groups The values and texts under each title.
 * @param {(value: string) => void} add
 * @param {Events} on
 */
export function addMenu(id, label, groups, add, on) {
  const menu = select(id, [["", `${label}…`]]);
  let isBrowsing = false;
  const confirm = () => {
    add(menu.value);
    on.redraw(id);
  };
  menu.setAttribute("aria-label", label);
  menu.append(...Object.entries(groups).filter(([, options]) => options.length).map(([title, options]) =>
    element("optgroup", { label: title }, ...options.map(([value, text]) => element("option", { value }, text)))));
  menu.addEventListener("keydown", event => {
    isBrowsing = !["Enter", " "].includes(event.key) && !event.altKey;
    if (!["Enter", "Tab"].includes(event.key) || !menu.value) return;
    event.preventDefault();
    confirm();
  });
  menu.addEventListener("pointerdown", () => { isBrowsing = false; });
  menu.addEventListener("change", () => menu.value && !isBrowsing && confirm());
  return menu;
}

/** @param {string} name */
export function userText(name) {
  return displayName(name) === name ? name : `${displayName(name)} (${name})`;
}
