"""Checks that run in the browser on the displayed view. Each returns a list of problems."""
from __future__ import annotations

import functools
import sys
from pathlib import Path

from browser import Browser

# Measuring contrast takes most of axe's time. This script limits it to one element for each chain of tags, classes and states.
SAMPLE_CONTRAST = """{
  const rule = axe._audit.rules.find(rule => rule.id === "color-contrast"), matches = rule.matches, seen = new Set();
  const kind = e => e ? `${kind(e.parentElement)} ${e.localName}.${e.classList}[${e.getAttributeNames()}]` : "";
  rule.matches = (e, ...more) => {
    const key = `${innerWidth} ${matchMedia("(prefers-color-scheme: dark)").matches} ${location.hash} ${kind(e)}`;
    return !seen.has(key) && matches.call(rule, e, ...more) && !!seen.add(key);
  };
}"""

AXE = """
document.querySelectorAll("details").forEach(details => details.open = true);
const rules = axe._audit.rules.filter(rule => rule.enabled && !rule.tags.includes("experimental") && /serious|critical/.test(rule.impact));
const options = { runOnly: [...rules.map(rule => rule.id), "landmark-one-main"], preload: false, selectors: false, elementRef: true,
  resultTypes: ["violations", "incomplete"] };
const { violations, incomplete } = await axe.run(options);
const found = violations.flatMap(({ id, nodes }) => nodes.slice(0, 3).map(node =>
  `${id} (${nodes.length}): ${node.html.slice(0, 160)} ${[...node.any, ...node.all, ...node.none][0]?.message}`));

// axe cannot determine the background of overlapping elements, so compare their text with the nearest opaque ancestor.
const pen = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true });
const rgba = color => (pen.clearRect(0, 0, 1, 1), pen.fillStyle = color, pen.fillRect(0, 0, 1, 1), pen.getImageData(0, 0, 1, 1).data);
const linear = v => v / 255 <= 0.04045 ? v / 255 / 12.92 : ((v / 255 + 0.055) / 1.055) ** 2.4;
const luminance = ([r, g, b]) => 0.2126 * linear(r) + 0.7152 * linear(g) + 0.0722 * linear(b) + 0.05;
const ratio = (a, b) => Math.max(luminance(a) / luminance(b), luminance(b) / luminance(a));
const behind = e => {
  const color = e ? rgba(getComputedStyle(e).backgroundColor) : [255, 255, 255, 255];
  return color[3] === 255 ? color : behind(e.parentElement);
};
for (const { element: e, html } of incomplete.find(result => result.id === "color-contrast")?.nodes || []) {
  const style = getComputedStyle(e), contrast = ratio(rgba(e instanceof SVGElement ? style.fill : style.color), behind(e));
  if (contrast < 4.5) found.push(`contrast ${contrast.toFixed(1)}: ${html.slice(0, 160)}`);
}
for (const e of document.querySelectorAll("input:not([type=checkbox], [type=radio]), textarea, select")) {
  if (ratio(rgba(getComputedStyle(e).borderTopColor), behind(e.parentElement)) < 3) found.push(`faint border: #${e.id}`);
}
return found;
"""

LAYOUT = """
const [width] = arguments, found = new Set(problems.splice(0)), range = document.createRange();
if (document.documentElement.scrollWidth > width) found.add("scrolls sideways");
if (width > 500) return [...found];
// The width of a shift in a timeline shows its length. The agenda has a button of full size for each shift.
const TOUCHED = "button:not(.shift), .button, nav a, textarea, select, input:not([type=checkbox], [type=radio])";
for (const e of document.querySelectorAll(TOUCHED)) {
  const box = e.getBoundingClientRect();
  if (box.width && Math.min(box.width, box.height) < 43.9) found.add(`too small to touch: ${e.tagName}#${e.id}.${e.className}`);
}
for (const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); texts.nextNode();) {
  const text = texts.currentNode;
  range.selectNodeContents(text);
  if (range.getClientRects().length < 2 || text.parentElement.closest("pre, code")) continue;
  for (const word of text.data.matchAll(/\\b\\w{2,22}\\b/g)) {
    range.setStart(text, word.index);
    range.setEnd(text, word.index + word[0].length);
    const lines = new Set([...range.getClientRects()].filter(box => box.width).map(box => box.top));
    if (lines.size > 1) found.add(`broken inside a word: ${word[0]}`);
  }
}
return [...found];
"""

INJECTION = """
const PLAIN = new Set(`main nav header div p a ul ol li h1 h2 h3 h4 span strong small bdi time button form input textarea select option
  optgroup label datalist fieldset legend pre code kbd dl dt dd section aside details summary dialog noscript table thead tbody tr th td
  i wbr svg g path rect line circle text title`.split(/\\s+/));
const [width] = arguments, found = new Set(problems.splice(0)), range = document.createRange();
const describe = e => `${e.parentElement.localName}.${e.parentElement.classList} > ${e.localName}#${e.id.slice(0, 30)}.${e.classList}`;
const outside = ({ left, right }) => left < -1 || right > width + 1;
// Content may extend beyond the screen only inside a box that scrolls or truncates it.
const clips = e => e.matches(".unseen") || getComputedStyle(e).overflowX !== "visible" && !outside(e.getBoundingClientRect());
const contained = e => !e.matches("main, dialog, body") && (clips(e) || contained(e.parentElement));
document.querySelectorAll("details").forEach(details => details.open = true);
if (window.hit) found.add("a script has run");
for (const e of document.body.querySelectorAll("*")) {
  if (!PLAIN.has(e.localName) && !e.matches("img[src^='web/logo.svg']")) found.add(`unexpected element ${e.localName}`);
  for (const { name } of e.attributes) if (/^(on|srcdoc|data-evil)/.test(name)) found.add(`unexpected attribute ${name}`);
  if (/url|evil|hit|NaN/.test(e.getAttribute("style"))) found.add(`unexpected style on ${describe(e)}`);
  if (e.localName === "a" && e.hasAttribute("href") && !/^(https?|webcal):$/.test(e.protocol)) found.add(`unsafe link ${describe(e)}`);
}
if (document.documentElement.scrollWidth > width) found.add("scrolls sideways");
for (const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); texts.nextNode();) {
  const { data, parentElement: e } = texts.currentNode;
  range.selectNodeContents(texts.currentNode);
  if (outside(range.getBoundingClientRect()) && !/\\u3000{9}/.test(data) && !contained(e)) found.add(`text cut off in ${describe(e)}`);
}
for (const e of document.querySelectorAll("button, .button, input, textarea, select")) {
  const box = e.getBoundingClientRect();
  if (e.checkVisibility() && (!box.width || outside(box) && !contained(e.parentElement))) found.add(`out of reach: ${describe(e)}`);
}
const foreign = performance.getEntriesByType("resource").map(e => e.name).filter(name => !name.startsWith(location.origin));
if (foreign.length) found.add(`requested ${foreign}`);
performance.clearResourceTimings();
return [...found];
"""


@functools.cache
def axe_source() -> str:
    return Path(sys.prefix, "node_modules/axe-core/axe.min.js").read_text(encoding="utf-8")


def accessibility(screen: Browser, thorough: bool = False) -> list[str]:
    """Returns the serious and critical violations that axe-core finds."""
    if not screen.run("return 'axe' in window"):
        screen.cdp("Runtime.evaluate", expression=f"{axe_source()};\n{'' if thorough else SAMPLE_CONTRAST}; undefined")
    return screen.run_async(AXE)


def layout(screen: Browser, width: int) -> list[str]:
    return screen.run(LAYOUT, width)


def injection(screen: Browser, width: int) -> list[str]:
    """Returns the effects of hostile values that go beyond being displayed as text."""
    return screen.run(INJECTION, width)


def load_error(screen: Browser) -> str:
    return screen.run("""const error = document.getElementById("unseen")?.textContent.slice(0, 200);
        return error || (document.title.startsWith("View not found") ? document.title : "")""")
