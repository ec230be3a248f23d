/* The list of silences, and the view of one silence. */
import { icon } from "../lib/icons.js";
import * as matchers from "../lib/matchers.js";
import { displayName } from "../lib/names.js";
import { nodeInfo } from "../lib/node_info.js";
import { callApi, count, element } from "../lib/page.js";
import { matchesSearch } from "../lib/search_text.js";
import { fetchSilence, isCopy, save, warningFor, withDetails, withLocal } from "./silence_api.js";
import { alertList, matchingAlerts, scope } from "./silence_preview.js";
import { addressOf } from "../lib/snapshot.js";
import { loadScope, nodeLink, scopeMenus, sharingNotice } from "../status/sharing.js";
import { edge } from "../tier.js";
import { timeDistance, when } from "../lib/times.js";
import { badge, banner, button, emptyState, facts, heading, padded, panel, person, searchBox, sentence, table, tabs } from "../lib/ui.js";

/** @typedef {import("./silence_api.js").Silence} Silence */
/** @typedef {(work: () => Promise<unknown>) => void} Act */

const MAX_SHOWN = 200;
/** @type {Map<string, [string, import("../lib/ui.js").Tone, import("../lib/icons.js").IconName]>} */
const STATES = new Map([["active", ["Active", "warning", "muted"]], ["pending", ["Pending", "info", "clock"]], ["expired", ["Expired", "neutral", "cross"]]]);

/** @param {Silence} s */
function isExpired(s) {
  return s.status.state === "expired";
}

/** @param {Silence} s */
function silenceBadge(s) {
  const known = STATES.get(s.status.state);
  return known ? badge(...known) : badge(s.status.state, "neutral");
}

/** @param {Silence} s */
function copyBadge(s) {
  return isCopy(s) ? [badge("Copy of a global silence", "neutral"), " "] : [];
}

/** @param {Silence} s */
function matcherTexts(s) {
  return s.local?.matchers || s.matchers.map(matchers.write);
}

/** @param {Silence} s */
function chips(s) {
  return matcherTexts(s).flatMap(text => [element("span", { class: "chip" }, text), " "]);
}

/**
 * Says when the silence starts or ends, relative to now.
 * @param {Silence} s
 */
function timing(s) {
  if (s.status.state === "pending") return `starts in ${timeDistance(s.startsAt)}`;
  return isExpired(s) ? `ended ${timeDistance(s.endsAt)} ago` : `ends in ${timeDistance(s.endsAt)}`;
}

/**
 * Links to the silence form, or explains why the user cannot use it.
 * @param {string} text
 * @param {Record<string, string>} attributes
 * @param {string | undefined} denied
 * @param {...Node} picture
 */
function formLink(text, attributes, denied, ...picture) {
  return denied ? button(text, () => {}, { denied }) : element("a", { class: "button", ...attributes }, ...picture, text);
}

/**
 * @param {Silence} s
 * @param {Act} act
 * @returns {HTMLElement[]}
 */
function actions(s, act) {
  if (s.local) return [element("span", {}, nodeLink(s.local.url, `silences/${matchers.encode(s.id)}`, `Manage at ${s.local.site}`))];
  const denied = s.denied?.["silence.save"], edit = formLink(isExpired(s) ? "Recreate" : "Edit", { href: `#/silences/${s.id}/edit` }, denied);
  if (isExpired(s)) return [edit];
  const extend = () => save(s, { endsAt: new Date(Date.parse(s.endsAt) + 3600e3).toISOString() });
  const expire = () => callApi(`api/v2/silence/${encodeURIComponent(s.id)}`, undefined, "DELETE");
  return [
    button("Extend 1h", () => act(extend), { denied, attributes: { class: "extend" } }),
    edit,
    button(!edge && s.annotations?.repeat_every ? "Expire permanently" : "Expire", () => act(expire), { denied: s.denied?.["silence.expire"], attributes: { class: "expire danger" } }),
  ];
}

/** @param {Silence} s */
function warning(s) {
  return warningFor(s.id) ? [banner("warning", sentence(warningFor(s.id)))] : [];
}

/**
 * @param {Silence[]} shown
 * @param {Act} act
 * @returns {HTMLElement}
 */
function silenceTable(shown, act) {
  return element("div", { class: "silences" }, table("Silences", [
    { name: "Matchers and comment", kind: "primary", cell: s => [
      s.local ? element("div", {}, badge(`Local to ${s.local.site}`, "neutral", "server"), " ", ...chips(s))
        : element("a", { class: "name", href: `#/silences/${s.id}` }, ...copyBadge(s), ...chips(s)),
      element("div", { class: "text" }, s.comment),
      ...(s.teams && !isExpired(s) ? [element("div", { class: "text soft" }, scope(s.teams))] : []), ...warning(s)] },
    { name: "State", kind: "bare", cell: silenceBadge },
    { name: "Creator", kind: "bare", cell: s => s.createdBy ? person(s.createdBy) : "" },
    { name: "Time", kind: "bare wide silence-time", cell: s => [element("div", {}, timing(s)),
      element("small", {}, isExpired(s) ? "" : "until ", when(s.endsAt)),
      ...(s.annotations?.repeat_every ? [element("small", {}, `repeats every ${s.annotations.repeat_every}`)] : [])] },
    { name: element("span", { class: "unseen" }, "Actions"), kind: "wide", cell: s => element("div", { class: "acts" }, ...actions(s, act)) },
  ], shown, s => ({ "data-key": s.id + (s.local?.site || "") })));
}

/**
 * Returns true if every search word occurs in the silence's matchers, comment, author or ID.
 * @param {Silence} s
 * @param {string} words
 * @returns {boolean}
 */
function hasWords(s, words) {
  const text = [...matcherTexts(s), s.local?.site, s.comment, s.createdBy, displayName(s.createdBy), s.id].join("\n");
  return matchesSearch(text, words);
}

/**
 * @param {URLSearchParams} address
 * @returns {HTMLElement}
 */
function search(address) {
  const words = /** @type {HTMLInputElement} */ (element("input", { id: "filter", type: "search", "aria-label": "Search", autocomplete: "off", autocapitalize: "off",
    placeholder: "Matcher, comment, creator", value: address.get("q") || "" }));
  const form = element("form", { class: "acts search-form" }, searchBox(words), element("button", { type: "submit" }, "Search"));
  form.addEventListener("submit", event => {
    event.preventDefault();
    words.defaultValue = words.value; // Mark the value as submitted, so that later typing counts as an unsent edit.
    const next = new URLSearchParams(address);
    next.delete("q");
    if (words.value.trim()) next.set("q", words.value.trim());
    location.hash = `#/silences?${next}`;
  });
  return form;
}

/**
 * @param {URLSearchParams} address
 * @returns {HTMLElement}
 */
function noSilences(address) {
  if (["q", "filter", "site", "team", "severity"].some(name => address.get(name))) return emptyState("search", "No silences match your search.", element("a", { href: "#/silences" }, "Clear search"));
  return address.get("expired") ? emptyState("history", "There are no expired silences.", "Expired silences are deleted after the retention period.")
    : emptyState("muted", `There are no active or pending silences${edge ? "" : " at the global tier"}.`, "A silence stops the notifications for matching alerts for a limited time.");
}

/**
 * @param {URLSearchParams} address
 * @param {Act} act
 * @returns {Promise<Node[]>}
 */
export async function silences(address, act) {
  const requested = new URLSearchParams(matchers.split(address.get("filter") || "").map(one => ["filter", one]));
  const [own, { denied }, choices] = await Promise.all([callApi(`api/v2/silences?${requested}`).then(withDetails), nodeInfo(), edge ? undefined : loadScope()]);
  const { all, omitted } = edge ? { all: own, omitted: 0 } : await withLocal(own, address), site = address.get("site");
  /** @type {(name: string, value: string) => void} */
  const choose = (name, value) => {
    location.hash = addressOf("silences", { ...Object.fromEntries(address), [name]: value });
  };
  const words = address.get("q")?.trim() || "", found = words ? all.filter(s => hasWords(s, words)) : all;
  const open = found.filter(s => !isExpired(s)), expired = found.filter(isExpired), showsExpired = !!address.get("expired");
  const shown = showsExpired ? expired : open, others = [...address].filter(([name]) => name !== "expired");
  const summary = document.title = open.length ? count(open.length, "silence") : "No silences";
  return [
    heading("Silences", { about: [summary], news: summary,
      actions: [formLink("New silence", { class: "button first", href: "#/silences/new", "aria-keyshortcuts": "n", title: "Shortcut: n" }, denied["silence.save"], icon("plus"))] }),
    tabs([{ text: "Active and pending", href: `#/silences?${new URLSearchParams(others)}`, current: !showsExpired, count: open.length },
      { text: "Expired", href: `#/silences?${new URLSearchParams([...others, ["expired", "true"]])}`, current: showsExpired, count: expired.length }]),
    ...(all.length > 1 || words ? [search(address)] : []),
    ...(choices && !showsExpired ? [scopeMenus(choices, name => address.get(name) || "", choose), sharingNotice(choices.sites, site, "silences")] : []),
    shown.length ? silenceTable(shown.slice(0, MAX_SHOWN), act) : noSilences(address),
    element("p", { class: "list-end" }, shown.length > MAX_SHOWN ? `${count(shown.length - MAX_SHOWN, "more silence")} not shown. Search to narrow the list.` : "",
      omitted && !showsExpired ? ` ${count(omitted, "more local silence")} could not be listed or searched. Select a site, or open its edge.` : ""),
  ];
}

/**
 * @param {Silence} s
 * @returns {HTMLElement}
 */
function details(s) {
  /** @type {[string, ...(Node | string)[]][]} */
  const rows = [["Matchers", ...chips(s)], ["Comment", element("div", { class: "text" }, s.comment || "None")], ["Start", when(s.startsAt)], ["End", when(s.endsAt)]];
  if (s.annotations?.repeat_every) rows.push(["Repeats", `every ${s.annotations.repeat_every}`]);
  if (s.teams && !isExpired(s)) rows.push(["Teams", scope(s.teams)]);
  rows.push(["ID", element("code", {}, s.id)]);
  return panel("Details", [padded(facts(rows))], ...(edge ? [element("a", { href: `#/history?silence=${encodeURIComponent(s.id)}` }, "View history")] : []));
}

/**
 * @param {string} id
 * @param {Act} act
 * @returns {Promise<Node[]>}
 */
export async function silence(id, act) {
  const s = await fetchSilence(id), texts = s.matchers.map(matchers.write);
  const found = await matchingAlerts(texts).catch(() => undefined); // The silence can be managed without this list.
  document.title = "Silence";
  return [
    heading("Silence", { parent: ["Silences", "#/silences"], actions: actions(s, act),
      about: [...copyBadge(s), silenceBadge(s), ` · ${timing(s)}`, ...(s.createdBy ? [" · created by ", element("bdi", {}, displayName(s.createdBy))] : [])] }),
    ...warning(s),
    element("div", { class: "two" }, details(s),
      panel("Matching alerts", [alertList(texts, found)], element("a", { href: `#/alerts?${matchers.filter(texts)}` }, "View alerts"))),
  ];
}
