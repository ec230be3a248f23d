/* Updates the displayed view in place, so that a refresh does not disturb a user who is reading, typing or waiting
 * for an action to complete. */
import { announce } from "./frame.js";
import { scrollPositions, isCurrent, view } from "./places.js";
import { reuseButton } from "../lib/ui.js";

// Selects the elements that can receive keyboard focus.
const FOCUSABLE = "a[href], button, input, textarea, select, summary, [tabindex]";

/**
 * Remembers the focus position inside `old`. Returns a function that focuses the same position in its replacement.
 * @param {Element} old
 * @returns {(next: Element) => void}
 */
function saveFocus(old) {
  const at = document.activeElement;
  if (!at || !old.contains(at)) return () => {};
  const nth = [...old.querySelectorAll(FOCUSABLE)].indexOf(at);
  return next => {
    const same = (at.id && document.getElementById(at.id)) || (nth < 0 ? next : next.querySelectorAll(FOCUSABLE)[nth]);
    if (same instanceof HTMLElement) same.focus({ preventScroll: true });
  };
}

/**
 * Copies the values that the user has typed into the replacement form.
 * @param {HTMLFormElement} old
 * @param {HTMLFormElement} next
 */
function copyTypedValues(old, next) {
  for (const field of old.elements) {
    const same = field.id && next.querySelector(`#${CSS.escape(field.id)}`);
    const typed = (field instanceof HTMLInputElement || field instanceof HTMLTextAreaElement) && field.value !== field.defaultValue;
    if (typed && (same instanceof HTMLInputElement || same instanceof HTMLTextAreaElement)) same.value = field.value;
  }
}

/**
 * Updates `old` to match `next` with minimal DOM changes, so that the selection and scroll position are kept. Changed forms and
 * buttons are replaced instead, because their handlers refer to the data they were created with. A form that the user
 * is typing in is left unchanged. An unchanged button stays, because replacing it during a click would lose the click.
 * @param {ChildNode} old
 * @param {ChildNode} next
 */
function patch(old, next) {
  if (old === next || reuseButton(old, next)) return;
  if (old instanceof Text && next instanceof Text) {
    if (old.data !== next.data) old.data = next.data;
    return;
  }
  if (old instanceof HTMLFormElement && next instanceof HTMLFormElement) {
    if (old.isEqualNode(next) || document.activeElement?.matches("input, textarea, select") && old.contains(document.activeElement)) return;
    copyTypedValues(old, next);
  }
  if (old instanceof SVGElement && old.isEqualNode(next)) return;
  if (!(old instanceof HTMLElement && next instanceof HTMLElement) || old.tagName !== next.tagName || next.matches("form, button")) {
    const back = old instanceof Element ? saveFocus(old) : () => {};
    old.replaceWith(next);
    if (next instanceof Element) back(next);
    return;
  }
  // A focused element keeps its tabindex, so that a heading focused after navigation does not lose the focus.
  const here = old === document.activeElement;
  for (const name of old.getAttributeNames()) if (!next.hasAttribute(name) && !(here && name === "tabindex")) old.removeAttribute(name);
  for (const { name, value } of next.attributes) {
    // The content security policy allows styles only through the CSS object model.
    if (name === "style") old.style.cssText = next.style.cssText;
    else if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  if (old instanceof HTMLInputElement && next instanceof HTMLInputElement && old.type === "checkbox") old.checked = next.checked;
  patchChildren(old, [...next.childNodes]);
}

/**
 * Returns the key that identifies a node across refreshes, or "" if the node is matched by position.
 * @param {Node | null} n
 * @returns {string}
 */
function key(n) {
  if (!(n instanceof HTMLElement)) return "";
  return n.dataset.key || n.id || (n instanceof HTMLFormElement ? "form" : "");
}

/**
 * @param {HTMLElement} parent
 * @param {ChildNode[]} next
 */
function patchChildren(parent, next) {
  const known = new Map([...parent.children].map(e => [key(e), e])), wanted = new Set(next);
  known.delete("");
  let at = parent.firstChild;
  for (const one of next) {
    const same = known.get(key(one));
    // Remove the nodes before the match instead of moving the match, because a moved element loses the focus.
    for (let after = at; same && at && at !== same && !key(at) && !wanted.has(at); at = after) {
      after = at.nextSibling;
      at.remove();
    }
    const old = one === at ? one : same || (at && !key(at) && !key(one) && !wanted.has(at) ? at : null);
    if (old && old === at) at = at.nextSibling;
    else parent.insertBefore(old || one, at);
    if (old) patch(old, one);
  }
  while (at) {
    const after = at.nextSibling;
    at.remove();
    at = after;
  }
}

/**
 * Displays a view. On a refresh, changes to the view's summary are announced to screen readers.
 * @param {HTMLElement} main
 * @param {Node[]} parts
 */
export function display(main, parts) {
  const at = document.activeElement, before = view.shown, again = isCurrent(), news = () => main.querySelector("[data-news]")?.getAttribute("data-news") || "";
  const known = news();
  view.shown = location.hash;
  if (again) {
    patchChildren(main, /** @type {ChildNode[]} */ (parts));
    // Restore the focus, which was lost when the element moved.
    if (at instanceof HTMLElement && at !== document.activeElement && at.isConnected) at.focus({ preventScroll: true });
    if (news() !== known) announce(news());
    return;
  }
  if (before !== undefined) scrollPositions.set(before, scrollY);
  main.replaceChildren(...parts);
  if (before === undefined) return;
  focusAfterNavigation(main, at?.id || "", before);
  // An empty fragment means the alerts view, which is an edge's default.
  const same = document.activeElement, name = (/** @type {string} */ address) => address.split("?")[0] || "#/alerts";
  if (name(before) === name(view.shown) && at instanceof HTMLInputElement && same instanceof HTMLInputElement && same.id === at.id) restoreInput(at, same);
  scrollTo(0, scrollPositions.get(view.shown) || 0);
}

/**
 * Preserves the text and selection of an input, because the user may keep typing after submitting it.
 * @param {HTMLInputElement} old
 * @param {HTMLInputElement} next
 */
function restoreInput(old, next) {
  if (old.value !== old.defaultValue) next.value = old.value;
  if (old.selectionStart !== null) next.setSelectionRange(old.selectionStart, old.selectionEnd);
}

/**
 * Sets the focus after navigation. It goes to the same field if there is one, otherwise to the list item for the
 * previous view, otherwise to the heading.
 * @param {HTMLElement} main
 * @param {string} id
 * @param {string} before
 */
function focusAfterNavigation(main, id, before) {
  const same = id ? document.getElementById(id) : null, line = [...main.querySelectorAll("a.name")].find(a => a.getAttribute("href") === before);
  const target = same && main.contains(same) ? same : line || main.querySelector("h1") || main;
  if (!(target instanceof HTMLElement)) return;
  if (!target.matches(FOCUSABLE)) target.tabIndex = -1;
  target.focus({ preventScroll: true });
}

/**
 * Disables the view until the returned function is called. That function restores the focus, or moves it to the heading
 * if the focused element is gone.
 * @param {HTMLElement} main
 * @returns {() => void}
 */
export function disableView(main) {
  const at = document.activeElement, inside = !!at && main.contains(at), back = inside ? saveFocus(main) : () => {}, here = location.hash;
  main.toggleAttribute("inert", true);
  return () => {
    main.toggleAttribute("inert", false);
    if (!inside || document.activeElement !== document.body) return;
    if (at instanceof HTMLElement && at.isConnected) at.focus({ preventScroll: true });
    else if (location.hash === here) back(main);
    if (document.activeElement === document.body) focusAfterNavigation(main, "", "");
  };
}
