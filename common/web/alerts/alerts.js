/* The alerts view. It groups alerts as they are notified, or by labels that the user chooses, and keeps its filter
 * in the URL. The node counts the alerts and sends only the first few of each group, so the view stays small however
 * many alerts there are. An alert shows its summary, its identifying labels, and fixed columns for its site, team, age and
 * runbook, until the user expands its group. */
import { complete } from "../lib/complete.js";
import { icon } from "../lib/icons.js";
import { parseFragment } from "../frame/links.js";
import * as matchers from "../lib/matchers.js";
import { historyFilter, oneLine, shared, summaryBelow } from "../incidents/members.js";
import { displayName } from "../lib/names.js";
import { ApiError, count, timeDistance, element, link, when } from "../lib/page.js";
import { scrollPositions, isCurrent } from "../frame/places.js";
import { prefetch, poll } from "../lib/polls.js";
import { loadScope, nodeLink, scopeMenus, sharingNotice } from "../status/sharing.js";
import { edge } from "../tier.js";
import { age } from "../lib/times.js";
import { badge, emptyState, heading, searchBox } from "../lib/ui.js";

/**
 * @typedef {{id: string, created_by: string, comment: string, ends_at: string}} SilenceRef A silence that mutes an alert.
 * @typedef {{fingerprint: string, labels: Record<string, string>, annotations: Record<string, string>, starts_at: string,
 *   generator_url?: string, silenced_by: SilenceRef[], inhibited_by?: {fingerprint: string, alertname?: string}[], muted_by?: string[],
 *   suppressed?: string, inhibited?: boolean, team?: string, local?: {state: string, edge_url: string},
 *   local_silence?: SilenceRef & {edge_url: string}}} Alert
 * @typedef {{labels: Record<string, string>, receiver?: string, muted_by?: string[], alerts: number, active: number, severity: string,
 *   shown: Alert[], local?: number, omitted?: number}} Group
 * @typedef {{alerts: number, active: number, local?: number, matching_groups: number, groups: Group[]}} List
 * @typedef {(more: string[]) => string} Narrow
 */

const STATES = /** @type {const} */ (["active", "silenced", "inhibited", "muted"]);
const LABEL_MENUS = ["site", "severity"];
const STATE_LABELS = { active: "Active", silenced: "Silenced", inhibited: "Inhibited", muted: "Muted" };
/** @type {Map<string | undefined, import("../lib/ui.js").Tone>} */
const SEVERITY_TONES = new Map([["critical", "critical"], ["page", "critical"], ["error", "critical"], ["warning", "warning"], ["info", "info"]]);
// These labels say what an alert is about, and appear in this order.
const IDENTIFYING = ["alertname", "namespace", "pod", "instance", "host", "node", "site"];
// These labels rarely help to find the failure, so they come last. The severity also has a badge.
const INCIDENTAL = ["job", "endpoint", "prometheus", "uid", "severity"];
const KEY_LABELS = 3, FIRST_ALERTS = 3; // The labels per line that are never cut off, and the alerts per group in a list of groups.
const GROUPS = 50, MAX_RESULTS = 500; // Number of groups shown initially, and the most groups, or alerts per group, to request.
const SITES = 100; // The same number when the groups are sites.
const WRAPPED = 300; // The longest summary in which names wrap at their dots.
// Minimum heights, used to estimate how many groups fill the first screen. Those groups are rendered immediately.
const TOP_PX = 140, LINE_PX = 24;
const REST_MS = 20; // Delay that lets the first groups appear before the rest are rendered.
const SLICE_MS = 8; // Longest time spent rendering before yielding to user input.

/**
 * The displayed response and its query, and the number of groups that fill the window.
 * @type {{response?: List, address: string, made: number}}
 */
const last = { address: "", made: 0 };
/** @type {Set<string>} The keys of the groups that the user has expanded. */
const expanded = new Set();
let areFiltersOpen = false; // On a narrow screen.

/**
 * Builds the API query string from the view's parameters.
 * @param {URLSearchParams} address
 * @returns {string}
 */
export function query(address) {
  const params = new URLSearchParams({ groups: address.get("groups") || String(isBySite(address) ? SITES : GROUPS) });
  for (const name of [...STATES, "q", "receiver", "fingerprint", "alerts"]) if (address.get(name)) params.set(name, address.get(name) || "");
  if (!edge) {
    for (const name of ["team", "hosts_of"]) if (address.get(name)) params.set(name, address.get(name) || "");
    params.set("local", String(address.get("kind") !== "paging"));
    if (address.get("kind") === "local") params.set("forwarded", "false");
  }
  if (address.get("group")) params.set("by", address.get("group") || "");
  for (const one of matchers.split(address.get("filter") || "")) params.append("filter", one);
  return params.toString();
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
function currentParams() {
  return new URLSearchParams(location.hash.split("?").slice(1).join("?"));
}

/**
 * Returns the URL of this view with some parameters changed.
 * @param {URLSearchParams} address
 * @param {Record<string, string>} change An empty value removes the parameter.
 * @returns {string}
 */
function urlWith(address, change) {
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
function narrower(address) {
  const rest = urlWith(address, { filter: "", alerts: "" }), own = matchers.split(address.get("filter") || "");
  const head = `${rest}${rest.endsWith("?") ? "" : "&"}filter=${matchers.encode(`{${own.join(", ")}`)}`;
  return more => {
    const next = more.filter(one => !own.includes(one));
    return head + matchers.encode(`${own.length && next.length ? ", " : ""}${next.join(", ")}}`);
  };
}

/**
 * Renders the key labels, which are always visible, and the other labels, which fill the rest of the line.
 * @param {Narrow} narrow
 * @param {Alert} a
 * @param {string[]} names The labels to show.
 * @param {boolean} differ True if these labels distinguish the alert from the others in its group.
 * @returns {HTMLElement[]}
 */
function chips(narrow, { labels, annotations }, names, differ) {
  // A rule's author mentions the important values in the description. In Kubernetes, the instance is usually just an exporter.
  const mentioned = new Set((annotations.description || "").split(/[^\w.:-]+|[.:](?!\w)/));
  /** @type {(name: string) => boolean} */
  const isIncidental = name => INCIDENTAL.includes(name) || (name === "instance" && !!labels.namespace) || (!edge && name === "site");
  const useful = names.filter(name => !isIncidental(name));
  const preferred = new Set([...IDENTIFYING.filter(name => useful.includes(name)), ...useful.filter(name => mentioned.has(labels[name] || ""))]);
  const ordered = [...new Set([...preferred, ...useful, ...names.filter(name => name !== "site"), ...names])];
  const keys = Math.min(KEY_LABELS, differ ? useful.length || Math.min(names.filter(name => edge || name !== "site").length, 2) : preferred.size);
  return [ordered.slice(0, keys), ordered.slice(keys)].flatMap((part, n) => part.length ? [
    element("div", { class: n ? "labels other" : "labels", title: "Select a label to add it to the filter" },
      ...matchers.of(Object.fromEntries(part.map(name => [name, labels[name] || ""]))).map(one => element("a", { class: "chip", href: narrow([one]) }, one)))] : []);
}

/**
 * @param {string} name The alert name that the group shows.
 * @param {Alert} a
 */
function headlineOf(name, { annotations }) {
  return summaryBelow(name, annotations) || annotations.message || annotations.description || "";
}

/**
 * Lets a long name, such as a topic or a path, wrap after its dots and slashes.
 * @param {string} text
 */
function headlineElement(text) {
  const parts = text.length <= WRAPPED && text.match(/.*?\S{16}[./]|.+/gs) || [text];
  return element("div", { class: "text headline", title: text }, ...parts.flatMap(part => [element("wbr", {}), part]).slice(1));
}

/**
 * Lists the silences, inhibitions and time intervals that suppress an alert. The list is empty for an active alert.
 * @param {Alert} a
 * @returns {(Node | string)[]}
 */
function suppressionReasons(a) {
  /** @type {(s: SilenceRef) => (Node | string)[]} */
  const author = s => [` by ${displayName(s.created_by)} until `, when(s.ends_at), s.comment && `: ${s.comment}`];
  const atSite = a.local_silence && [nodeLink(a.local_silence.edge_url, `silences/${a.local_silence.id}`, "silenced at its site"), ...author(a.local_silence)];
  if (a.local && !a.silenced_by.length && !atSite) return a.local.state === "active" ? [] : [nodeLink(a.local.edge_url, `alerts?fingerprint=${a.fingerprint}`, `${a.local.state} at its site`)];
  // On a global node, this is the reason that the alert's edge reported. The edge also reports its copy of a global silence.
  const [how = "", what = ""] = a.silenced_by.length && a.suppressed?.startsWith("silence:") ? [] : (a.suppressed || "").split(/:(.*)/s);
  /** @type {(Node | string)[][]} */
  const by = [
    ...a.silenced_by.map(s => [element("a", { href: `#/silences/${s.id}` }, "silenced"), ...author(s)]),
    ...(atSite ? [atSite] : []),
    ...(a.inhibited_by || []).map(i => [element("a", { href: `#/alerts?fingerprint=${i.fingerprint}` }, `inhibited by ${i.alertname || "another alert"}`)]),
    ...(a.inhibited ? [["inhibited by another incident"]] : []),
    ...(a.muted_by || []).map(name => [`muted by time interval ${name}`]),
    ...(how === "silence" ? atSite ? [] : [["silenced at its site"]] : how === "inhibited" ? [["inhibited by another alert"]]
      : a.suppressed === "muted:group_wait" ? [["waiting for its route's group_wait"]] : how ? [[`muted by time interval ${what}`]] : []),
  ];
  return by.flatMap((one, n) => n ? [" · ", ...one] : one);
}

/**
 * If the response and URL are unchanged, updates the displayed ages and returns the existing nodes. Otherwise returns
 * undefined.
 * @param {List} response
 * @param {string} address
 * @returns {Node[] | undefined}
 */
function reuseIfUnchanged(response, address) {
  const list = document.getElementById("alerts");
  if (!list?.parentElement || response !== last.response || address !== last.address) return undefined;
  for (const time of /** @type {NodeListOf<HTMLTimeElement>} */ (list.querySelectorAll("time.age"))) {
    const text = timeDistance(time.dateTime);
    if (time.textContent !== text) time.textContent = text;
  }
  return [...list.parentElement.childNodes];
}

/**
 * Renders the columns of an alert. A missing value leaves its column empty, so that the others stay in place.
 * @param {Narrow} narrow
 * @param {URLSearchParams} address
 * @param {Alert} a
 * @param {boolean} pages
 */
function columns(narrow, address, a, pages) {
  const { site = "" } = a.labels, { team = "" } = a, runbook = link(a.annotations.runbook_url || a.annotations.runbook || "", "Runbook");
  return element("div", { class: "alert-links" },
    ...(edge ? [] : [
      element("a", { class: "site-column", title: `Site ${site}`, href: narrow(matchers.of({ site })) }, site),
      element("a", { class: "team-column", title: `Team ${team}`, href: urlWith(address, { team, alerts: "" }) }, team),
      a.local ? element("span", { class: "soft", title: "This alert is not forwarded, so it opens no incident." }, "Local")
        : pages ? element("strong", { title: "This alert is forwarded, and belongs to an incident." }, "Pages") : element("span", {})]),
    age(a.starts_at), typeof runbook === "string" ? element("span", {}) : runbook,
    element("a", { href: `#/silences/new?${matchers.filter(matchers.of(a.labels))}` }, "Silence"));
}

/**
 * Renders one alert: its summary, labels and columns, followed by its other annotations and links.
 * @param {Narrow} narrow
 * @param {URLSearchParams} address
 * @param {Alert} a
 * @param {{labels: Record<string, string>, headline: string, description: string, single: boolean}} group The parts that the group already shows.
 * @returns {HTMLElement}
 */
function row(narrow, address, a, group) {
  const { summary: _, message: __, description, ...more } = a.annotations;
  const name = group.labels.alertname === undefined ? a.labels.alertname || "" : "";
  const headline = headlineOf(group.labels.alertname || name, a), why = suppressionReasons(a);
  const body = element("div", {}), tone = SEVERITY_TONES.get(a.labels.severity) || "neutral";
  if (name) body.append(element("span", { class: "alert-name" }, ...(a.labels.severity ? [badge(a.labels.severity, tone), " "] : []),
    element("a", { href: narrow(matchers.of({ alertname: name })) }, name)));
  if (headline && headline !== group.headline) body.append(headlineElement(headline));
  body.append(...chips(narrow, a, Object.keys(a.labels).filter(label => !Object.hasOwn(group.labels, label) && label !== "alertname"), !group.single && !name));
  if (description && oneLine(description) !== oneLine(headline) && description !== group.description) body.append(element("div", { class: "text soft detail" }, description));
  for (const [key, text] of Object.entries(more)) body.append(element("div", { class: "text soft detail" }, `${key}: `, link(text, text)));
  body.append(element("div", { class: "text detail more-links" },
    a.local ? nodeLink(a.local.edge_url, `alerts?fingerprint=${a.fingerprint}`, "View at edge")
      : element("a", { href: `#/history?${a.labels.site === undefined ? matchers.filter(matchers.of(a.labels)) : historyFilter(a.labels)}` }, "History"),
    ...(a.generator_url ? [" · ", link(a.generator_url, "Source")] : [])));
  if (why.length) body.append(element("div", { class: "suppression" }, icon("muted"), " ", ...why));
  return element("li", { class: why.length ? "alert soft neutral" : `alert ${tone}`, "data-key": a.fingerprint + (a.labels.site || "") },
    body, columns(narrow, address, a, !why.length));
}

/** Names the columns on a wide screen. Each link has its own name, so screen readers don't need this. */
function columnNames() {
  return element("div", { id: "alert-columns", class: "alert-links soft", "aria-hidden": "true" },
    ...[...(edge ? [] : ["Site", "Team", ""]), "Since", "", ""].map(name => element("span", name === "Since" ? { class: "age" } : {}, name)));
}

/** @param {URLSearchParams} address */
function isBySite(address) {
  return !edge && address.get("group") === "site";
}

/**
 * Returns the matchers that select a group.
 * @param {URLSearchParams} address
 * @param {Group} g
 * @returns {string[]}
 */
function groupMatchers(address, g) {
  const none = (address.get("group") || "").split(",").map(name => name.trim()).filter(name => name && g.labels[name] === undefined);
  return [...matchers.of(g.labels), ...none.map(name => matchers.write({ name, value: "", isRegex: false, isEqual: true }))];
}

/**
 * Renders a link to the group's remaining alerts, or a hint to narrow the filter.
 * @param {Narrow} narrow
 * @param {URLSearchParams} address
 * @param {Group} g
 * @param {number} left The number of remaining alerts.
 * @returns {HTMLElement[]}
 */
function moreAlertsLink(narrow, address, g, left) {
  if (left <= 0) return [];
  if (left === g.omitted) return [element("p", { class: "soft" }, `${count(left, "more alert")} can be listed only at the sites' edges.`)];
  if (Number(address.get("alerts")) >= MAX_RESULTS) return [element("p", { class: "soft" }, `${count(left, "more alert")} not shown. Select a label to narrow the filter.`)];
  return [element("p", {}, element("a", { href: `${narrow(groupMatchers(address, g))}&alerts=${address.get("alerts") ? MAX_RESULTS : 100}` }, `Show more (${count(left, "alert")} hidden)`))];
}

/**
 * Renders a link to the silence form for all displayed alerts or for one group.
 * @param {URLSearchParams} address
 * @param {string[]} more
 * @param {string} text
 * @param {string} kind The link's class.
 * @returns {HTMLElement[]} Empty if the silence would match every alert.
 */
function silenceLink(address, more, text, kind) {
  const all = [...new Set([...matchers.split(address.get("filter") || ""), ...more])];
  // Matchers cannot express these conditions, so the silence would cover more than the view shows.
  if (["q", "team", "kind", "hosts_of"].some(name => address.get(name))) return [];
  return all.length ? [element("a", { class: kind, href: `#/silences/new?${matchers.filter(all)}` }, text)] : [];
}

/**
 * Creates the button that shows all labels, annotations and links of a group.
 * @param {string} key
 * @param {string} title
 */
function expandButton(key, title) {
  const toggle = element("button", { type: "button", class: "expand", "aria-label": `Details of ${title}`, title: "Details",
    "aria-expanded": String(expanded.has(key)) }, icon("right"));
  toggle.addEventListener("click", () => {
    if (!expanded.delete(key)) expanded.add(key);
    toggle.setAttribute("aria-expanded", String(expanded.has(key)));
    toggle.parentElement?.classList.toggle("dense", !expanded.has(key));
  });
  return toggle;
}

/**
 * @param {Narrow} narrow
 * @param {URLSearchParams} address
 * @param {Group} g
 * @param {boolean} brief True to list only the first few alerts, so that the other groups stay in sight.
 * @returns {HTMLElement}
 */
function card(narrow, address, g, brief) {
  const single = g.alerts === 1 && !isBySite(address), complete = g.alerts === g.shown.length, key = JSON.stringify([g.labels, g.receiver]);
  const site = isBySite(address) ? g.labels.site || "" : "";
  const name = g.labels.alertname || (single && g.shown[0]?.labels.alertname) || "", title = site || name || matchers.of(g.labels).join(", ") || "Ungrouped";
  /** @type {Record<string, string>} */
  const inTitle = site ? { site } : name ? { alertname: name } : {};
  // Labels that the listed alerts share are shown once, on the group. A single alert keeps its labels on its own line.
  const groupLabels = single || site ? inTitle : { ...shared(g.shown.map(a => a.labels)), ...g.labels };
  const [first] = g.shown, listed = brief && g.alerts > FIRST_ALERTS + 1 ? g.shown.slice(0, FIRST_ALERTS) : g.shown;
  const sharedChips = first ? chips(narrow, first, Object.keys(groupLabels).filter(label => !Object.hasOwn(inTitle, label)), false) : [];
  if (!complete) sharedChips[0]?.prepend(`First ${listed.length}: `);
  const { headline = "" } = site ? {} : shared(g.shown.map(a => ({ headline: headlineOf(groupLabels.alertname || "", a) })));
  const { description = "" } = complete && g.shown.every(a => a.annotations.summary || a.annotations.message) ? shared(g.shown.map(a => a.annotations)) : {};
  return element("li", { class: `card alert-group${single ? " single" : ""}${expanded.has(key) ? "" : " dense"}`, "data-key": key },
    expandButton(key, title),
    element("h2", {}, element("span", { class: "group-name", title }, title),
      ...(g.severity ? [" ", badge(g.severity, SEVERITY_TONES.get(g.severity) || "neutral")] : []),
      " ", element("span", { class: "soft" }, `${count(g.alerts, "alert")}${g.receiver ? ` · receiver: ${g.receiver}` : ""}`,
        g.muted_by?.length ? ` · muted by ${g.muted_by.join(", ")}` : "")),
    ...(g.alerts > 1 ? silenceLink(address, groupMatchers(address, g), "Silence group", "group-link") : []),
    element("div", { class: "shared" }, ...(headline ? [headlineElement(headline)] : []), ...sharedChips),
    ...(description ? [element("div", { class: "text soft detail" }, description)] : []),
    element("ul", { class: "plain" }, ...listed.map(a => row(narrow, address, a, { labels: groupLabels, headline, description, single }))),
    ...moreAlertsLink(narrow, address, g, g.alerts - listed.length));
}

/**
 * Creates the button that unfolds the filters on a narrow screen. It counts the conditions that the search box does not show.
 * @param {URLSearchParams} address
 */
function filtersButton(address) {
  const n = ["receiver", "fingerprint", "team", "kind", "hosts_of", ...STATES].filter(name => address.get(name)).length;
  const toggle = element("button", { type: "button", id: "alert-filters", "aria-expanded": String(areFiltersOpen) }, n ? `Filters (${n})` : "Filters");
  toggle.addEventListener("click", () => {
    areFiltersOpen = !areFiltersOpen;
    toggle.setAttribute("aria-expanded", String(areFiltersOpen));
  });
  return toggle;
}

/**
 * @param {URLSearchParams} address
 * @returns {HTMLElement}
 */
function filterForm(address) {
  const input = /** @type {HTMLInputElement} */ (element("input", { id: "filter", "aria-label": "Filter", spellcheck: "false",
    autocomplete: "off", autocapitalize: "off", placeholder: 'Words or label="value"',
    value: [address.get("q"), ...matchers.split(address.get("filter") || "")].filter(part => part).join(", ") }));
  const by = /** @type {HTMLInputElement} */ (element("input", { id: "group", "aria-label": "Group by", class: "short", spellcheck: "false",
    autocomplete: "off", autocapitalize: "off", placeholder: "Group by labels", value: address.get("group") || "" }));
  const form = element("form", { class: "acts search-form" }, searchBox(input), filtersButton(address), by,
    element("button", { type: "submit" }, "Apply"), complete(input, true), complete(by, false));
  form.addEventListener("submit", event => {
    event.preventDefault();
    const typed = matchers.separate(input.value), filter = typed.matchers.join(", ");
    // Mark the values as submitted, so that later typing counts as an unsent edit.
    for (const field of [input, by]) field.defaultValue = field.value;
    const next = urlWith(currentParams(), { q: typed.words.join(" "), filter: filter && `{${filter}}`, group: by.value.trim(), groups: "", alerts: "" });
    if (next !== location.hash) prefetch(path(parseFragment(next).asked));
    location.hash = next;
  });
  return form;
}

/**
 * Renders the switches for the states of alerts, and the conditions from a link that have no field in the form.
 * @param {URLSearchParams} address
 * @returns {HTMLElement}
 */
function stateSwitches(address) {
  const switches = STATES.map(state => {
    const on = address.get(state) !== "false";
    return element("a", { role: "switch", "aria-checked": String(on), href: urlWith(address, { [state]: on ? "false" : "" }) },
      icon(on ? "check" : "plus"), STATE_LABELS[state]);
  });
  const bySite = edge ? [] : [element("a", { id: "by-site", role: "switch", "aria-checked": String(isBySite(address)),
    href: urlWith(address, { group: isBySite(address) ? "" : "site", groups: "", alerts: "" }) }, icon(isBySite(address) ? "check" : "plus"), "By site")];
  const conditions = ["receiver", "fingerprint", "hosts_of"].filter(name => address.get(name)).map(name =>
    element("a", { href: urlWith(address, { [name]: "" }), title: "Remove this condition" }, icon("cross"), element("span", {}, `${name === "hosts_of" ? "hosts of incident" : name}: ${address.get(name)}`)));
  return element("div", { class: "alert-states", role: "group", "aria-label": "Alerts to show" }, ...switches, ...bySite, ...conditions);
}

/**
 * Returns the choice of a menu. The site and the severity are matchers in the filter, so that a silence includes them.
 * @param {URLSearchParams} address
 * @param {string} name
 */
function chosen(address, name) {
  if (!LABEL_MENUS.includes(name)) return address.get(name) || "";
  return matchers.split(address.get("filter") || "").map(one => new RegExp(`^${name}="?([\\w-]+)"?$`).exec(one)?.[1]).find(value => value) || "";
}

/**
 * @param {string} name
 * @param {string} value
 */
function choose(name, value) {
  const address = currentParams(), others = matchers.split(address.get("filter") || "").filter(one => !new RegExp(`^${name} *[=!]`).test(one));
  const filter = [...others, ...(value ? matchers.of({ [name]: value }) : [])].join(", ");
  location.hash = urlWith(address, LABEL_MENUS.includes(name) ? { filter: filter && `{${filter}}` } : { [name]: value });
}

/**
 * Renders a global node's menus, and its notice about missing data.
 * @param {URLSearchParams} address
 */
async function scopeParts(address) {
  const scope = await loadScope(), site = chosen(address, "site");
  return [scopeMenus(scope, name => chosen(address, name), choose, [["kind", [["", "All alerts"], ["paging", "Only forwarded"], ["local", "Only local"]]]]),
    sharingNotice(address.get("kind") === "paging" ? [] : scope.sites, site, "alerts")];
}

/**
 * @param {URLSearchParams} address
 * @param {boolean} incomplete True if the data of some sites is missing.
 */
function noAlerts(address, incomplete) {
  return ["q", "filter", "receiver", "fingerprint", "team", "kind", "hosts_of", ...STATES].some(name => address.get(name))
    ? emptyState("search", "No alerts match the filter.", element("a", { href: "#/alerts" }, "Clear filter"))
    : emptyState(incomplete ? "info" : "done", incomplete ? "No alerts are known" : "Nothing is firing", "Alerts appear here as soon as this node receives them.");
}

/**
 * Estimates how many groups fill the window.
 * @param {Group[]} groups
 * @returns {number}
 */
function visibleGroupCount(groups) {
  let n = 0;
  for (let px = innerHeight - TOP_PX; px > 0 && n < groups.length; n++) px -= LINE_PX * Math.min(FIRST_ALERTS, groups[n]?.shown.length || 1);
  return n;
}

/**
 * Renders the remaining groups in the background once the first ones are visible, and appends them together. Stops if
 * the list is replaced in the meantime.
 * @param {HTMLElement} list
 * @param {List} response
 * @param {(g: Group) => HTMLElement} make
 * @param {number} from
 */
function renderRemaining(list, response, make, from) {
  /** @type {HTMLElement[]} */
  const made = [], left = response.groups.slice(from);
  const some = () => {
    if (response !== last.response || !list.isConnected) return;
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
function trimOffscreen() {
  const list = document.getElementById("alerts"), unseen = list && last.response && !scrollY ? [...list.children].slice(last.made + 2) : [];
  for (const one of unseen) one.remove();
  if (unseen.length) last.response = undefined; // The list is incomplete, so it must not be reused.
  return () => {
    if (!last.response) list?.append(...unseen);
  };
}

/**
 * @param {URLSearchParams} address
 * @returns {Promise<Node[]>}
 */
export async function alerts(address) {
  const params = address.toString(), isShown = !!document.getElementById("alerts"), answer = poll(path(address), isShown);
  const other = !isShown || params !== last.address, restore = other ? trimOffscreen() : undefined, early = other ? filterForm(address) : undefined;
  const listed = answer.catch(e => e instanceof ApiError && e.status === 400 ? e : Promise.reject(e));
  /** @type {[List | ApiError, HTMLElement[]]} */
  const [response, scope] = await Promise.all([listed, edge ? [] : scopeParts(address)]).catch(e => {
    restore?.();
    throw e;
  });
  const form = early || filterForm(address);
  // Show the form so that the user can correct the filter.
  if (response instanceof ApiError) {
    document.title = "Alerts";
    return [heading("Alerts"), form, ...scope, element("p", { class: "wrong", role: "alert" }, response.message)];
  }
  const same = reuseIfUnchanged(response, params);
  if (same && (edge || response.alerts)) return same.map(old => scope.find(next => old instanceof Element && next.id === old.id) || old);
  const all = scrollPositions.get(location.hash) || (document.getElementById("alerts") && isCurrent()), made = all || isBySite(address) ? response.groups.length : visibleGroupCount(response.groups);
  Object.assign(last, { response, address: params, made: visibleGroupCount(response.groups) });
  const narrow = narrower(address), left = response.matching_groups - response.groups.length;
  const more = response.groups.length >= MAX_RESULTS ? `${count(left, "more group")} not shown. Use the filter to narrow the list.`
    : element("a", { class: "button", href: urlWith(address, { groups: String(Math.min(MAX_RESULTS, response.groups.length + GROUPS)) }) }, `Show more (${count(left, "group")} hidden)`);
  /** @type {(g: Group) => HTMLElement} */
  const make = g => card(narrow, address, g, response.groups.length > 1 && !address.get("alerts") && !isBySite(address));
  const list = element("ul", { class: `plain${edge ? "" : " with-sites"}${isBySite(address) ? " by-site" : ""}`, id: "alerts" }, ...response.groups.slice(0, made).map(make));
  renderRemaining(list, response, make, made);
  document.title = `${response.active ? `● ${response.active} ` : ""}Alerts`;
  const sum = response.alerts ? `${count(response.alerts, "alert")}, ${response.active} active.${response.local ? ` ${response.local} local, not paging.` : ""}` : "No alerts.";
  return [
    heading("Alerts", { about: [sum], news: sum, actions: response.alerts ? silenceLink(address, [], "Silence all", "button") : [] }),
    form,
    stateSwitches(address),
    ...scope,
    ...(response.alerts ? isBySite(address) ? [] : [columnNames()] : [noAlerts(address, !!scope[1]?.textContent)]),
    list,
    element("p", { class: "list-end" }, ...(left > 0 ? [more] : [])),
  ];
}
