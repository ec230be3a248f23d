/* The silence views: the list, a single silence, and the form for creating and editing silences. */
import { now } from "./clock.js";
import { currentUser } from "./login.js";
import * as matchers from "./matchers.js";
import { ApiError, callApi, count, element, labelOf } from "./page.js";
import { edge } from "./tier.js";
import { timeDistance, when } from "./times.js";

/**
 * @typedef {{id: string, matchers: import("./matchers.js").Matcher[], startsAt: string, endsAt: string, createdBy: string, comment: string,
 *   status: {state: string}, annotations?: Record<string, string>, teams?: string[] | undefined}} Silence
 */

const MAX_SHOWN = 200;
const MAX_NAMED = 5; // Maximum number of alerts or incidents named in the preview.
const DEBOUNCE_MS = 300; // Debounce delay after the last keystroke.
const LENGTHS = ["30m", "2h", "8h", "1d", "1w"];
const UNITS = /** @type {Record<string, number>} */ ({ m: 60e3, h: 3600e3, d: 86400e3, w: 604800e3 });
const STATE_LABELS = { active: "Active", expired: "Expired" };
let lastWarning = { id: "", text: "" }; // The node's warning about the most recently saved silence.

/**
 * Converts a duration such as "1d12h" to milliseconds. Returns 0 if the text is not a duration.
 * @param {string} text
 * @returns {number}
 */
function parseDuration(text) {
  if (!/^(\d+[mhdw]\s*)+$/.test(text.trim())) return 0;
  return [...text.matchAll(/(\d+)([mhdw])/g)].reduce((sum, [, n, unit]) => sum + Number(n) * (UNITS[unit || ""] || 0), 0);
}

/**
 * Formats a date for a datetime-local input, in the browser's time zone.
 * @param {Date} date
 * @returns {string}
 */
function localDateTime(date) {
  return new Date(date.getTime() - date.getTimezoneOffset() * 60e3).toISOString().slice(0, 16);
}

/**
 * @param {string} id
 * @returns {Promise<Silence>}
 */
function fetchSilence(id) {
  return callApi(`api/v2/silence/${encodeURIComponent(id)}`).catch(e => {
    throw e instanceof ApiError && e.status === 404 ? new ApiError(404, "Silence not found. Expired silences are deleted after the retention period.") : e;
  });
}

/**
 * Adds the teams to which global silences are limited, which Alertmanager's API does not report.
 * @param {Silence[]} some
 * @returns {Promise<Silence[]>}
 */
async function withTeams(some) {
  if (edge || !some.length) return some;
  /** @type {{silences: {id: string, teams?: string[]}[]}} */
  const scopes = await callApi("api/v1/silences");
  const teams = new Map(scopes.silences.map(s => [s.id, s.teams]));
  return some.map(s => ({ ...s, teams: teams.get(s.id) }));
}

/**
 * @param {string[]} teams
 * @returns {string}
 */
export function scope(teams) {
  if (!teams.length) return "This silence does not apply to any team, so it has no effect.";
  return `Applies only to ${teams.length === 1 ? "team" : "teams"} ${teams.join(", ")}.`;
}

/**
 * @param {Silence} s
 * @param {object} change
 * @returns {Promise<{silenceID: string}>}
 */
async function save(s, change) {
  const { id, matchers: m, startsAt, endsAt, createdBy, comment } = s;
  const response = await callApi("api/v2/silences", { ...(id ? { id } : {}), matchers: m, startsAt, endsAt, createdBy, comment, ...change });
  lastWarning = { id: response.silenceID, text: response.warning || "" };
  return response;
}

/**
 * @param {Silence} s
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {HTMLElement}
 */
function card(s, act) {
  const texts = s.matchers.map(matchers.write), isExpired = s.status.state === "expired", every = s.annotations?.repeat_every;
  const buttons = element("div", { class: "acts" });
  /** @type {(name: string, work: () => Promise<unknown>) => void} */
  const button = (name, work) => {
    const b = element("button", { type: "button", class: name.split(" ")[0]?.toLowerCase() || "" }, name);
    b.addEventListener("click", () => act(work));
    buttons.append(b);
  };
  if (!isExpired) button("Extend 1h", () => save(s, { endsAt: new Date(Date.parse(s.endsAt) + 3600e3).toISOString() }));
  buttons.append(element("a", { class: "button", href: `#/silences/${s.id}/edit` }, isExpired ? "Recreate" : "Edit"));
  if (!isExpired) button(every ? "Expire permanently" : "Expire", () => callApi(`api/v2/silence/${encodeURIComponent(s.id)}`, undefined, "DELETE"));
  buttons.append(element("a", { class: "button", href: `#/alerts?${matchers.filter(texts)}` }, "View alerts"));
  if (edge) buttons.append(element("a", { class: "button", href: `#/history?silence=${encodeURIComponent(s.id)}` }, "View history"));
  const begins = s.status.state === "pending" ? ["Pending · starts ", when(s.startsAt), ` (in ${timeDistance(s.startsAt)})`] : [];
  return element("li", { class: `item ${isExpired ? "soft" : begins.length ? "info" : "warning"}`, "data-key": s.id },
    element("div", { class: "line" },
      element("a", { class: "name", href: `#/silences/${s.id}` }, ...texts.flatMap(text => [element("span", { class: "chip" }, text), " "]))),
    element("div", { class: "text" }, s.comment),
    element("div", { class: "soft" }, ...(begins.length ? begins : [labelOf(STATE_LABELS, s.status.state)]), isExpired ? " · ended " : " · ends ", when(s.endsAt),
      ` (${isExpired ? `${timeDistance(s.endsAt)} ago` : `in ${timeDistance(s.endsAt)}`})${every ? ` · repeats every ${every}` : ""}`, ...(s.createdBy ? [" · created by ", element("span", { class: "who" }, s.createdBy)] : [])),
    ...(s.teams && !isExpired ? [element("div", { class: "text" }, scope(s.teams))] : []),
    ...(lastWarning.text && lastWarning.id === s.id ? [element("div", { class: "wrong", role: "status" }, lastWarning.text)] : []),
    buttons);
}

/**
 * Returns true if every search word occurs in the silence's matchers, comment, author or ID.
 * @param {Silence} s
 * @param {string} words
 * @returns {boolean}
 */
function matchesSearch(s, words) {
  const text = [...s.matchers.map(matchers.write), s.comment, s.createdBy, s.id].join("\n").toLowerCase();
  return words.toLowerCase().split(/\s+/).every(word => text.includes(word));
}

/**
 * @param {URLSearchParams} address
 * @returns {HTMLElement}
 */
function search(address) {
  const words = /** @type {HTMLInputElement} */ (element("input", { id: "filter", class: "short", type: "search", "aria-label": "Search", autocomplete: "off", autocapitalize: "off",
    placeholder: "Matcher, comment or creator", value: address.get("q") || "" }));
  const form = element("form", { class: "acts" }, words, element("button", { type: "submit" }, "Search"));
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
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {Promise<Node[]>}
 */
export async function silences(address, act) {
  const requested = new URLSearchParams(matchers.split(address.get("filter") || "").map(one => ["filter", one]));
  /** @type {Silence[]} */
  const all = await withTeams(await callApi(`api/v2/silences?${requested}`));
  const words = address.get("q")?.trim() || "", found = words ? all.filter(s => matchesSearch(s, words)) : all;
  const open = found.filter(s => s.status.state !== "expired"), shown = address.get("expired") ? found : open;
  document.title = count(open.length, "silence");
  return [
    element("div", { class: "line" }, element("h1", { "data-news": document.title }, open.length ? document.title : "No silences"),
      element("a", { class: "button age", href: "#/silences/new", "aria-keyshortcuts": "n", title: "Shortcut: n" }, "New silence")),
    ...(all.length > 1 || words ? [search(address)] : []),
    ...(shown.length ? [element("ul", { class: "plain list" }, ...shown.slice(0, MAX_SHOWN).map(s => card(s, act)))]
      : [element("p", { class: "card empty" }, words || address.get("filter") ? "No silences match your search." : "There are no active or pending silences.")]),
    element("p", { class: "soft" }, shown.length > MAX_SHOWN ? `${count(shown.length - MAX_SHOWN, "more silence")} not shown. Search to narrow the list.` : ""),
    address.get("expired") ? element("p", {}) : element("p", {}, element("a", { href: `#/silences?${new URLSearchParams({ ...Object.fromEntries(address), expired: "true" })}` }, "Show expired silences")),
  ];
}

/**
 * @param {string} id
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {Promise<Node[]>}
 */
export async function silence(id, act) {
  document.title = "Silence";
  return [element("h1", {}, "Silence"), element("ul", { class: "plain list" }, ...(await withTeams([await fetchSilence(id)])).map(s => card(s, act)))];
}

/**
 * @param {number} n
 * @param {string} names
 * @returns {string}
 */
function previewSentence(n, names) {
  return n ? `This silence affects ${count(n, "alert")}${names && `: ${names}`}.` : "This silence does not affect any current alerts.";
}

/**
 * Asks a global node which alerts a silence would mute. The node has to compute this, because a global silence covers
 * only some teams.
 * @param {string[]} wanted
 * @param {string} id ID of the silence being edited, or "".
 * @returns {Promise<string>}
 */
async function globalPreview(wanted, id) {
  /** @type {{alerts: number, of_other_teams: number, teams?: string[], incidents: {title: string}[]}} */
  const found = await callApi("api/v1/silences/preview", { ...(id ? { id } : {}), matchers: wanted.map(matchers.parse), createdBy: "", comment: "",
    startsAt: new Date(now()).toISOString(), endsAt: new Date(now() + 3600e3).toISOString() });
  const titles = [...new Set(found.incidents.map(i => i.title))], others = found.of_other_teams;
  const names = titles.slice(0, MAX_NAMED).join(", ") + (titles.length > MAX_NAMED ? " …" : "");
  return [
    !found.alerts && names ? `This silence affects the following incidents: ${names}.` : previewSentence(found.alerts, names),
    ...(found.teams ? [scope(found.teams)] : []),
    ...(others ? [others === 1 ? "1 matching alert belongs to another team and is not silenced."
      : `${others} matching alerts belong to other teams and are not silenced.`] : []),
  ].join(" ");
}

/**
 * Describes the alerts that a silence would mute right now. The query uses the matchers exactly as they will be saved.
 * @param {string[]} wanted
 * @param {string} id ID of the silence being edited, or "".
 * @returns {Promise<string>}
 */
async function preview(wanted, id) {
  if (!wanted.length) return "Enter at least one matcher, for example alertname=\"DiskFull\".";
  if (!edge) return globalPreview(wanted, id);
  const requested = new URLSearchParams([["by", "alertname"], ["groups", String(MAX_NAMED)], ["alerts", "0"], ...wanted.map(one => ["filter", matchers.write(matchers.parse(one))])]);
  /** @type {import("./alerts.js").List} */
  const found = await callApi(`api/tocsin/v1/alerts?${requested}`);
  const some = found.groups.map(g => g.labels.alertname || "(no name)").join(", ") + (found.matching_groups > found.groups.length ? " …" : "");
  return previewSentence(found.alerts, some);
}

/**
 * Renders the silence form. As in Alertmanager's links, the URL can prefill the matchers and the comment.
 * @param {URLSearchParams} address
 * @param {string} id ID of the silence to edit, or "" for a new one.
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {Promise<Node[]>}
 */
export async function form(address, id, act) {
  /** @type {Silence | null} */
  const old = id ? await fetchSilence(id) : null;
  const isExpired = old?.status.state === "expired", isEditable = old && !isExpired;
  const began = isEditable ? localDateTime(new Date(old.startsAt)) : "", ended = isEditable ? localDateTime(new Date(old.endsAt)).replace("T", " ") : "2h";
  const lines = old ? old.matchers.map(matchers.write) : matchers.split(address.get("filter") || "");
  const who = old?.createdBy || currentUser() || localStorage.getItem("author") || "";
  /** @type {(name: string, label: string, input: HTMLElement) => HTMLElement} */
  const field = (name, label, input) => element("div", { class: "field" }, element("label", { for: name }, label), input);
  const wanted = /** @type {HTMLTextAreaElement} */ (element("textarea", { id: "matchers", rows: String(Math.max(3, lines.length)), spellcheck: "false",
    autocapitalize: "off" }, lines.join("\n")));
  const begins = /** @type {HTMLInputElement} */ (element("input", { id: "begins", type: "datetime-local", value: began }));
  const ends = /** @type {HTMLInputElement} */ (element("input", { id: "ends", value: ended, list: "lengths" }));
  const author = /** @type {HTMLInputElement} */ (element("input", { id: "author", value: who, autocomplete: "username" }));
  const comment = /** @type {HTMLInputElement} */ (element("input", { id: "comment", value: old?.comment || address.get("comment") || "" }));
  const previewText = element("p", { id: "preview", role: "status" });
  const matcherTexts = () => matchers.split(wanted.value.replace(/\n+/g, ","));
  const updatePreview = async () => {
    const requested = wanted.value, text = await preview(matcherTexts(), isEditable ? id : "").catch(e => String(e.message));
    if (requested === wanted.value) previewText.replaceChildren(text);
  };
  const made = element("form", {}, field("matchers", "Matchers (an alert must match all of them)", wanted), previewText,
    field("ends", "Duration or end time", ends), field("author", "Creator", author), field("comment", "Comment", comment),
    field("begins", "Start time (leave empty to start now)", begins),
    element("datalist", { id: "lengths" }, ...LENGTHS.map(value => element("option", { value }))),
    element("div", { class: "acts" }, element("button", { type: "submit", class: "first" }, isEditable ? "Save" : "Create silence")));
  let timer = 0;
  wanted.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(updatePreview, DEBOUNCE_MS);
  });
  made.addEventListener("submit", event => {
    event.preventDefault();
    act(async () => {
      const from = begins.value ? new Date(begins.value) : new Date(now());
      const until = parseDuration(ends.value) ? new Date(from.getTime() + parseDuration(ends.value)) : new Date(ends.value.trim().replace(" ", "T"));
      if (Number.isNaN(until.getTime()))
        throw new Error(`Invalid duration or end time "${ends.value}". Enter a duration such as 2h or 1d12h, or a time such as ${localDateTime(new Date()).replace("T", " ")}.`);
      localStorage.setItem("author", author.value);
      // Keep the exact times of fields that were not edited, because changing the start time would create a new
      // silence.
      const same = { ...(isEditable && begins.value === began ? { startsAt: old.startsAt } : {}), ...(isEditable && ends.value === ended ? { endsAt: old.endsAt } : {}) };
      const response = await save({ id: isEditable ? id : "", matchers: matcherTexts().map(matchers.parse), startsAt: from.toISOString(),
        endsAt: until.toISOString(), createdBy: author.value, comment: comment.value, status: { state: "" } }, same);
      location.hash = `#/silences/${response.silenceID}`;
    });
  });
  document.title = isEditable ? "Edit silence" : "New silence";
  updatePreview();
  return [element("h1", {}, document.title), made];
}
