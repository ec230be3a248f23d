/* The frame around every view: navigation, keyboard shortcuts and screen reader announcements. */
import { icon } from "../lib/icons.js";
import { parseFragment } from "./links.js";
import { element } from "../lib/page.js";
import { edge } from "../tier.js";

/** @typedef {[name: string, text: string, icon: import("../lib/icons.js").IconName, shortcut: string]} NavLink */

/** @type {(NavLink | string)[]} The first link is the default view. A string is the heading of a group. */
const NAVIGATION = edge ? [
  ["alerts", "Alerts", "pulse", "a"], ["silences", "Silences", "muted", "s"], ["incidents", "Incidents", "bell", "i"],
  "Edge", ["history", "History", "history", "h"], ["audit", "Audit log", "shield", "l"], ["status", "Status", "gauge", "t"],
] : [
  ["home", "Home", "home", "o"], ["incidents", "Incidents", "bell", "i"], ["alerts", "Alerts", "pulse", "a"], ["sites", "Sites", "server", "d"],
  ["silences", "Silences", "muted", "s"],
  "On call", ["schedules", "Schedules", "calendar", "c"], ["teams", "Teams", "people", "m"], ["people", "People", "contact", "w"],
  ["reports", "Reports", "chart", "p"], ["profile", "My profile", "user", "u"],
  "System", ["history", "History", "history", "h"], ["audit", "Audit log", "shield", "l"], ["status", "Status", "gauge", "t"],
];
// Selects the main link of each list item.
const LINES = "main a.name, main h2 > a, main .alert-links > a:first-of-type";
const ANNOUNCE_INTERVAL_MS = 15000; // Minimum interval between screen reader announcements.
const liveRegion = element("div", { class: "unseen", role: "status", id: "voice" });
let announcedAt = 0, timer = 0;

/**
 * Announces text to screen readers. If several announcements arrive in quick succession, only the last is read.
 * @param {string} text
 */
export function announce(text) {
  clearTimeout(timer);
  timer = setTimeout(() => {
    announcedAt = Date.now();
    liveRegion.replaceChildren(text);
  }, Math.max(0, announcedAt + ANNOUNCE_INTERVAL_MS - Date.now()));
}

/** Returns true if single-key shortcuts are enabled. Users of speech input may want to disable them. */
function shortcutsEnabled() {
  return localStorage.getItem("keys") !== "off";
}

/**
 * Moves the focus to the next (1) or previous (-1) list item.
 * @param {number} by
 */
function moveFocus(by) {
  const names = [...document.querySelectorAll(LINES)], at = names.findIndex(a => a.closest("li, tr")?.contains(document.activeElement));
  const next = names[at < 0 ? (by > 0 ? 0 : names.length - 1) : at + by];
  if (next instanceof HTMLElement) next.focus();
}

/** Returns the visible elements that declare a keyboard shortcut. A filter input always gets the conventional "/". */
function shortcutTargets() {
  document.getElementById("filter")?.setAttribute("aria-keyshortcuts", "/");
  return /** @type {HTMLElement[]} */ ([...document.querySelectorAll("[aria-keyshortcuts]")]).filter(e => e.id === "keys" || e.getClientRects().length);
}

/**
 * Returns an element's accessible name.
 * @param {HTMLElement} e
 * @returns {string}
 */
function accessibleName(e) {
  return e.getAttribute("aria-label") || (e instanceof HTMLInputElement && e.labels?.[0]?.textContent) || e.textContent || "";
}

/** Shows a dialog that lists the keyboard shortcuts of the current view. */
function showShortcutHelp() {
  /** @type {(key: string, text: string) => HTMLElement[]} */
  const line = (key, text) => [element("dt", {}, element("kbd", {}, key)), element("dd", {}, text)];
  const works = /** @type {HTMLInputElement} */ (element("input", { type: "checkbox", id: "keys-work" }));
  works.checked = shortcutsEnabled();
  works.addEventListener("change", () => localStorage.setItem("keys", works.checked ? "on" : "off"));
  const lines = document.querySelector(LINES) ? [...line("j", "Next item"), ...line("k", "Previous item"), ...line("Enter", "Open the selected item")] : [];
  const box = /** @type {HTMLDialogElement} */ (element("dialog", { "aria-labelledby": "keys-title" },
    element("h1", { id: "keys-title" }, "Keyboard shortcuts"),
    element("dl", { class: "keys" }, ...shortcutTargets().flatMap(e => line(e.getAttribute("aria-keyshortcuts") || "", accessibleName(e))),
      ...lines, ...line("Esc", "Move the focus out of a text field, or close this dialog")),
    element("p", {}, element("label", {}, works, " Enable single-key shortcuts")),
    element("form", { method: "dialog" }, element("button", { class: "first" }, "Close"))));
  box.addEventListener("close", () => box.remove());
  document.body.append(box);
  box.showModal(); // A modal dialog traps the focus and restores it when it closes.
}

/** @param {KeyboardEvent} event */
function onKeyDown(event) {
  const typing = event.target instanceof Element && event.target.matches("input:not([type=checkbox]), textarea, select");
  // Leaving the field enables the shortcuts again, and Tab continues from the same position.
  if (typing && event.key === "Escape" && event.target instanceof HTMLElement) event.target.blur();
  if (typing || event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open], main[inert]")) return;
  if (event.key !== "?" && !shortcutsEnabled()) return;
  const target = shortcutTargets().find(e => e.getAttribute("aria-keyshortcuts") === event.key);
  if (event.key === "j" || event.key === "k") moveFocus(event.key === "j" ? 1 : -1);
  else if (target?.matches("input, textarea")) target.focus();
  else if (target) target.click();
  else return;
  event.preventDefault();
}

/**
 * Adds a button that unfolds the navigation when its links do not fit into one line.
 * @param {HTMLElement} nav
 */
function addMoreButton(nav) {
  const more = element("button", { type: "button", id: "nav-more", "aria-expanded": "false" }, "More", icon("right"));
  /** @param {boolean} open */
  const unfold = open => more.setAttribute("aria-expanded", String(nav.classList.toggle("unfolded", open)));
  more.addEventListener("click", () => unfold(!nav.classList.contains("unfolded")));
  nav.addEventListener("click", event => {
    if (event.target instanceof Element && event.target.closest("a")) unfold(false);
  });
  nav.append(more);
  new ResizeObserver(() => {
    more.hidden = !nav.classList.contains("unfolded") && nav.scrollWidth <= nav.clientWidth;
  }).observe(nav);
}

/**
 * Sets up the navigation and keyboard shortcuts. Called once, when the interface loads.
 * @param {string} home Prefix for links to other views.
 */
export function frame(home) {
  const keys = element("button", { type: "button", id: "keys", "aria-label": "Keyboard shortcuts", "aria-haspopup": "dialog", "aria-keyshortcuts": "?" }, icon("help"));
  keys.addEventListener("click", showShortcutHelp);
  document.getElementById("top")?.append(keys);
  document.getElementById("brand")?.setAttribute("href", `${home}#/`);
  // An app that starts in the directory of page links could not show any view.
  if (home) document.querySelector("link[rel=manifest]")?.remove();
  const nav = /** @type {HTMLElement} */ (document.querySelector("nav"));
  nav.append(...NAVIGATION.map(link => typeof link === "string" ? element("span", { class: "group" }, link)
    : element("a", { href: `${home}#/${link[0]}`, "aria-keyshortcuts": link[3], title: `Shortcut: ${link[3]}` }, icon(link[2]), link[1])));
  addMoreButton(nav);
  document.body.append(liveRegion);
  addEventListener("keydown", onKeyDown);
}

/**
 * Highlights the current view in the navigation bar.
 * @param {string} address
 */
export function highlightNav(address) {
  const { name } = parseFragment(address);
  for (const a of document.querySelectorAll("nav a")) {
    const here = name ? a.getAttribute("href")?.endsWith(`#/${name}`) : a === a.parentElement?.firstChild;
    if (!here) a.removeAttribute("aria-current");
    else if (!a.hasAttribute("aria-current")) {
      a.setAttribute("aria-current", "page");
      a.scrollIntoView({ block: "nearest", inline: "nearest" });
    }
  }
}
