/* The alerts view. It groups alerts as they are notified, or by labels that the user chooses, and keeps its filter
 * in the URL. The node counts the alerts and sends only the first few of each group, so the view stays small however
 * many alerts there are. */
import { complete } from "./complete.js";
import { read } from "./links.js";
import * as matchers from "./matchers.js";
import { past, shared } from "./members.js";
import { Refused, apart, element, link, when } from "./page.js";
import { places, stands } from "./places.js";
import { ahead, poll } from "./polls.js";
import { age } from "./times.js";

/**
 * @typedef {{id: string, created_by: string, comment: string, ends_at: string}} By A silence that mutes an alert.
 * @typedef {{fingerprint: string, labels: Record<string, string>, annotations: Record<string, string>, starts_at: string,
 *   generator_url?: string, silenced_by: By[], inhibited_by?: {fingerprint: string, alertname?: string}[], muted_by?: string[],
 *   suppressed?: string}} Alert
 * @typedef {{labels: Record<string, string>, receiver?: string, muted_by?: string[], alerts: number, active: number, severity: string,
 *   shown: Alert[]}} Group
 * @typedef {{alerts: number, active: number, matching_groups: number, groups: Group[]}} List
 * @typedef {(more: string[]) => string} Narrow
 */

const STATES = /** @type {const} */ (["active", "silenced", "inhibited", "muted"]);
const WORDS = { active: "fires", silenced: "silenced", inhibited: "inhibited", muted: "muted by time" };
// Only these severity label values may be used as CSS classes.
const TONES = ["critical", "page", "error", "warning", "info"];
const GROUPS = 50, MOST = 500; // Number of groups shown initially, and the most groups or alerts that a node returns.
// Minimum heights, used to estimate how many groups fill the first screen. Those groups are rendered immediately.
const TOP_PX = 140, GROUP_PX = 80, ALERT_PX = 60, NOTE_PX = 21;
const REST_MS = 20; // Delay that lets the first groups appear before the rest are rendered.
const SLICE_MS = 8; // Longest time spent rendering before yielding to user input.

/**
 * The displayed response and its query, and the number of groups that fill the window.
 * @type {{said?: List, address: string, made: number}}
 */
const last = { address: "", made: 0 };

/**
 * Builds the API query string from the view's parameters.
 * @param {URLSearchParams} address
 * @returns {string}
 */
export function query(address) {
  const asked = new URLSearchParams({ groups: address.get("groups") || String(GROUPS) });
  for (const name of [...STATES, "receiver", "fingerprint", "alerts"]) if (address.get(name)) asked.set(name, address.get(name) || "");
  if (address.get("group")) asked.set("by", address.get("group") || "");
  for (const one of matchers.split(address.get("filter") || "")) asked.append("filter", one);
  return asked.toString();
}

/**
 * @param {URLSearchParams} address
 * @returns {string}
 */
function path(address) {
  return `api/tocsin/v1/alerts?${query(address)}`;
}

/**
 * Returns the current URL parameters. They are read again because a form outlives its view while the user types in it.
 */
function here() {
  return new URLSearchParams(location.hash.split("?").slice(1).join("?"));
}

/**
 * Returns the URL of this view with some parameters changed.
 * @param {URLSearchParams} address
 * @param {Record<string, string>} change An empty value removes the parameter.
 * @returns {string}
 */
function changed(address, change) {
  const next = new URLSearchParams(address);
  for (const [name, value] of Object.entries(change)) if (value) next.set(name, value); else next.delete(name);
  return `#/alerts?${next}`;
}

/**
 * Returns a function that builds a URL with additional matchers. A view has thousands of these links, so their common
 * part is built only once.
 * @param {URLSearchParams} address
 * @returns {Narrow}
 */
function narrowing(address) {
  const rest = changed(address, { filter: "", alerts: "" }), own = matchers.split(address.get("filter") || "");
  const head = `${rest}${rest.endsWith("?") ? "" : "&"}filter=${matchers.encode(`{${own.join(", ")}`)}`;
  return more => {
    const next = more.filter(one => !own.includes(one));
    return head + matchers.encode(`${own.length && next.length ? ", " : ""}${next.join(", ")}}`);
  };
}

/**
 * @param {Narrow} narrow
 * @param {string[]} texts The matchers to show.
 * @returns {HTMLElement}
 */
function chips(narrow, texts) {
  return element("div", { class: "labels", title: "Only these" }, ...texts.map(one =>
    element("a", { class: "chip", href: narrow([one]) }, one)));
}

/**
 * Describes why an alert is suppressed, by whom and until when. Returns an empty list if it is not suppressed.
 * @param {Alert} a
 * @returns {(Node | string)[]}
 */
function hushed(a) {
  // On a global node, this is the reason that the alert's edge reported.
  const [how = "", what = ""] = (a.suppressed || "").split(/:(.*)/s);
  /** @type {(Node | string)[][]} */
  const by = [
    ...a.silenced_by.map(s => [element("a", { href: `#/silences/${s.id}` }, "silenced"), ` by ${s.created_by} until `, when(s.ends_at),
      s.comment && `: ${s.comment}`]),
    ...(a.inhibited_by || []).map(i => [element("a", { href: `#/alerts?fingerprint=${i.fingerprint}` }, `inhibited by ${i.alertname || "another alert"}`)]),
    ...(a.muted_by || []).map(name => [`muted: ${name}`]),
    ...(how === "silence" ? [["silenced at its site"]] : how === "inhibited" ? [["inhibited by another alert"]] : how ? [[`muted: ${what}`]] : []),
  ];
  return by.flatMap(one => [" · ", ...one]);
}

/**
 * If the response and URL are unchanged, updates the displayed ages and returns the existing nodes. Otherwise returns
 * undefined.
 * @param {List} said
 * @param {string} address
 * @returns {Node[] | undefined}
 */
function unchanged(said, address) {
  const list = document.getElementById("alerts");
  if (!list?.parentElement || said !== last.said || address !== last.address) return undefined;
  for (const time of /** @type {NodeListOf<HTMLTimeElement>} */ (list.querySelectorAll("time.age"))) {
    const text = apart(time.dateTime);
    if (time.textContent !== text) time.textContent = text;
  }
  return [...list.parentElement.childNodes];
}

/**
 * Renders one alert: its summary, labels, age and action links, followed by its other annotations.
 * @param {Narrow} narrow
 * @param {Alert} a
 * @param {Record<string, string>} known Labels that the group already shows.
 * @param {string} told Description that the group already shows.
 * @returns {HTMLElement}
 */
function row(narrow, a, known, told) {
  const { summary, description, message, runbook_url: runbook, ...more } = a.annotations, names = Object.keys(a.labels);
  const says = summary || message || description || "", why = hushed(a), texts = matchers.of(a.labels), exactly = matchers.filter(texts);
  const line = element("div", { class: "ways" }, age(a.starts_at), ...why, " ", element("a", { href: `#/silences/new?${exactly}` }, "Silence"));
  line.append(" ", element("a", { href: `#/history?${a.labels.site === undefined ? exactly : past(a.labels)}` }, "Why?"));
  if (runbook) line.append(" ", link(runbook, "Runbook"));
  if (a.generator_url) line.append(" ", link(a.generator_url, "Source"));
  const item = element("li", { class: why.length ? "alert soft" : `alert ${TONES.find(tone => tone === a.labels.severity) || ""}`, "data-key": a.fingerprint + (a.labels.site || "") });
  if (says) item.append(element("div", { class: "text" }, says));
  item.append(chips(narrow, texts.filter((_, n) => known[names[n] || ""] === undefined)), line);
  if (description && description !== says && description !== told) item.append(element("div", { class: "text soft" }, description));
  for (const [name, text] of Object.entries(more)) item.append(element("div", { class: "text soft" }, `${name}: `, link(text, text)));
  return item;
}

/**
 * Returns the matchers that select a group.
 * @param {URLSearchParams} address
 * @param {Group} g
 * @returns {string[]}
 */
function whole(address, g) {
  const none = (address.get("group") || "").split(",").map(name => name.trim()).filter(name => name && g.labels[name] === undefined);
  return [...matchers.of(g.labels), ...none.map(name => matchers.write({ name, value: "", isRegex: false, isEqual: true }))];
}

/**
 * Renders a link to the group's remaining alerts, or a hint to narrow the filter.
 * @param {Narrow} narrow
 * @param {URLSearchParams} address
 * @param {Group} g
 * @returns {HTMLElement[]}
 */
function rest(narrow, address, g) {
  const left = g.alerts - g.shown.length;
  if (left <= 0) return [];
  if (Number(address.get("alerts")) >= MOST) return [element("p", { class: "soft" }, `${left} more: choose a label to see fewer`)];
  return [element("p", {}, element("a", { href: `${narrow(whole(address, g))}&alerts=${address.get("alerts") ? MOST : 100}` }, `${left} more`))];
}

/**
 * Renders a link to the silence form for all displayed alerts or for one group.
 * @param {URLSearchParams} address
 * @param {string[]} more
 * @param {string} text
 * @returns {HTMLElement[]} Empty if the silence would match every alert.
 */
function quiet(address, more, text) {
  const all = [...new Set([...matchers.split(address.get("filter") || ""), ...more])];
  return all.length ? [element("a", { href: `#/silences/new?${matchers.filter(all)}` }, text)] : [];
}

/**
 * @param {Narrow} narrow
 * @param {URLSearchParams} address
 * @param {Group} g
 * @returns {HTMLElement}
 */
function card(narrow, address, g) {
  const name = g.labels.alertname || (g.alerts === 1 && g.shown[0]?.labels.alertname) || "", complete = g.alerts === g.shown.length;
  // Labels that all the alerts share are shown once, on the group.
  const known = { ...(complete ? shared(g.shown.map(a => a.labels)) : {}), ...g.labels };
  const { description = "" } = complete && g.shown.every(a => a.annotations.summary || a.annotations.message) ? shared(g.shown.map(a => a.annotations)) : {};
  return element("li", { class: "card", "data-key": JSON.stringify([g.labels, g.receiver]) },
    element("h2", {}, name || matchers.of(g.labels).join(", ") || "Ungrouped",
      ...(g.severity ? [" ", element("span", { class: `badge ${g.severity}` }, g.severity)] : []),
      element("span", { class: "soft" }, ` ${g.alerts}${g.receiver ? ` · to ${g.receiver}` : ""}${g.muted_by?.length ? ` · muted: ${g.muted_by.join(", ")}` : ""}`,
        ...(g.alerts > 1 ? quiet(address, whole(address, g), `Silence all ${g.alerts}`).flatMap(a => [" · ", a]) : []))),
    chips(narrow, matchers.of(Object.fromEntries(Object.entries(known).filter(([label]) => label !== "alertname")))),
    ...(description ? [element("div", { class: "text soft" }, description)] : []),
    element("ul", { class: "plain" }, ...g.shown.map(a => row(narrow, a, known, description))),
    ...rest(narrow, address, g));
}

/**
 * @param {URLSearchParams} address
 * @returns {HTMLElement}
 */
function choice(address) {
  const input = /** @type {HTMLInputElement} */ (element("input", { id: "filter", "aria-label": "Filter", spellcheck: "false",
    autocomplete: "off", autocapitalize: "off", placeholder: 'alertname="DiskFull", instance=~"db.*"', value: matchers.split(address.get("filter") || "").join(", ") }));
  const by = /** @type {HTMLInputElement} */ (element("input", { id: "group", "aria-label": "Group by", class: "short", spellcheck: "false",
    autocomplete: "off", autocapitalize: "off", placeholder: "group by", value: address.get("group") || "" }));
  const form = element("form", { class: "acts" }, input, by, element("button", { type: "submit" }, "Show"), complete(input, true), complete(by, false));
  form.addEventListener("submit", event => {
    event.preventDefault();
    const filter = matchers.split(input.value).join(", ");
    // Mark the values as submitted, so that later typing counts as an unsent edit.
    for (const field of [input, by]) field.defaultValue = field.value;
    const next = changed(here(), { filter: filter && `{${filter}}`, group: by.value.trim(), groups: "", alerts: "" });
    if (next !== location.hash) ahead(path(read(next).asked));
    location.hash = next;
  });
  return form;
}

/**
 * Estimates how many groups fill the window.
 * @param {Group[]} groups
 * @returns {number}
 */
function seen(groups) {
  let n = 0;
  for (let px = innerHeight - TOP_PX; px > 0 && n < groups.length; n++) {
    px -= GROUP_PX;
    for (const { annotations: { runbook_url: _, ...notes } } of groups[n]?.shown || []) px -= ALERT_PX + NOTE_PX * Object.keys(notes).length;
  }
  return n;
}

/**
 * Renders the remaining groups in the background once the first ones are visible, and appends them together. Stops if
 * the list is replaced in the meantime.
 * @param {HTMLElement} list
 * @param {List} said
 * @param {(g: Group) => HTMLElement} make
 * @param {number} from
 */
function follow(list, said, make, from) {
  /** @type {HTMLElement[]} */
  const made = [], left = said.groups.slice(from);
  const some = () => {
    if (said !== last.said || !list.isConnected) return;
    const end = performance.now() + SLICE_MS;
    do made.push(...left.splice(0, 1).map(make)); while (left.length && performance.now() < end);
    if (left.length) setTimeout(some);
    else list.append(...made);
  };
  if (left.length) requestAnimationFrame(() => setTimeout(some, REST_MS));
}

/**
 * Removes the off-screen part of the old list while waiting for the node, so that showing the new list is faster.
 * @returns {() => void} A function that restores the removed part.
 */
function lighten() {
  const list = document.getElementById("alerts"), unseen = list && last.said && !scrollY ? [...list.children].slice(last.made + 2) : [];
  for (const one of unseen) one.remove();
  if (unseen.length) last.said = undefined; // The list is incomplete, so it must not be reused.
  return () => {
    if (!last.said) list?.append(...unseen);
  };
}

/**
 * @param {URLSearchParams} address
 * @returns {Promise<Node[]>}
 */
export async function alerts(address) {
  const asked = address.toString(), there = !!document.getElementById("alerts"), answer = poll(path(address), there);
  const other = !there || asked !== last.address, restore = other ? lighten() : undefined, early = other ? choice(address) : undefined;
  /** @type {List | Refused} */
  const said = await answer.catch(e => {
    if (e instanceof Refused && e.status === 400) return e;
    restore?.();
    throw e;
  });
  const form = early || choice(address);
  // Show the form so that the user can correct the filter.
  if (said instanceof Refused) return [form, element("p", { class: "wrong", role: "alert" }, said.message)];
  const same = unchanged(said, asked);
  if (same) return same;
  const all = places.get(location.hash) || (document.getElementById("alerts") && stands()), made = all ? said.groups.length : seen(said.groups);
  Object.assign(last, { said, address: asked, made: seen(said.groups) });
  const states = STATES.flatMap(state => {
    const on = address.get(state) !== "false";
    return [" ", element("a", { class: "chip", role: "switch", "aria-checked": String(on), href: changed(address, { [state]: on ? "false" : "" }) }, WORDS[state])];
  });
  const narrow = narrowing(address), left = said.matching_groups - said.groups.length;
  const more = said.groups.length >= MOST ? `${left} more groups: filter to see them`
    : element("a", { href: changed(address, { groups: String(Math.min(MOST, said.groups.length + GROUPS)) }) }, `${left} more groups`);
  /** @type {(g: Group) => HTMLElement} */
  const make = g => card(narrow, address, g), list = element("ul", { class: "plain", id: "alerts" }, ...said.groups.slice(0, made).map(make));
  follow(list, said, make, made);
  document.title = `${said.active ? `● ${said.active} ` : ""}Alerts`;
  const sum = said.alerts ? `${said.active} of ${said.alerts} alerts notify somebody.` : "No alerts.";
  const some = ["filter", "receiver", "fingerprint", ...STATES].some(name => address.get(name)), none = said.alerts || !some ? []
    : [element("p", { class: "card empty" }, "Nothing that fires is like that. ", element("a", { href: "#/alerts" }, "Show all"))];
  return [
    form,
    element("p", {}, element("span", { "data-news": sum }, sum), ...(said.alerts ? quiet(address, [], "Silence these").flatMap(a => [" ", a]) : []),
      " Shown:", ...states),
    ...none,
    list,
    element("p", {}, ...(left > 0 ? [more] : [])),
  ];
}
