/* The form for creating and editing a silence. */
import { now } from "../lib/clock.js";
import { currentUser } from "../frame/login.js";
import * as matchers from "../lib/matchers.js";
import { nodeInfo } from "../lib/node_info.js";
import { callApi, element, when } from "../lib/page.js";
import { fetchSilence, save } from "./silence_api.js";
import { incidentDraft } from "./silence_incident.js";
import { suggestions } from "./silence_suggestions.js";
import { alertList, describeEffect, edgeFormLinks, matchingAlerts } from "./silence_preview.js";
import { edge } from "../tier.js";
import { banner, button, field, heading, panel, sentence } from "../lib/ui.js";

/** @typedef {import("./silence_api.js").Silence} Silence */

const DEBOUNCE_MS = 300; // Debounce delay after the last keystroke.
const DURATIONS = ["30m", "1h", "2h", "8h", "1d", "1w"];
const UNITS = /** @type {Record<string, number>} */ ({ m: 60e3, h: 3600e3, d: 86400e3, w: 604800e3 });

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
 * @param {string} value
 * @param {Record<string, string>} [attributes]
 */
function input(id, value, attributes = {}) {
  return /** @type {HTMLInputElement} */ (element("input", { id, value, ...attributes }));
}

/**
 * Returns the user's name, or the name that was last entered. If a link opens the form, the login is not known yet.
 * @returns {Promise<string>}
 */
async function defaultCreator() {
  return currentUser() || (await callApi("api/tocsin/v1/login").catch(() => ({}))).user || localStorage.getItem("author") || "";
}

/**
 * Creates the field for the matchers, and a preview that follows what the user types.
 * @param {string[]} lines
 * @param {string} id ID of the silence being edited, or "".
 * @param {boolean} allowed False if the node would reject the silence, and therefore also its preview.
 * @param {Record<string, string>} [annotations]
 */
function matcherEditor(lines, id, allowed, annotations) {
  const area = /** @type {HTMLTextAreaElement} */ (element("textarea", { id: "matchers", rows: String(Math.max(3, lines.length + 1)), spellcheck: "false",
    autocapitalize: "off" }, lines.join("\n")));
  const effect = element("p", { id: "preview", role: "status" }), preview = panel("Matching alerts", [alertList([])]);
  const caution = element("div", { id: "preview-warning" });
  const read = () => matchers.split(area.value.replace(/\n+/g, ","));
  const update = async () => {
    const requested = area.value, wanted = read();
    /** @type {(Node | string)[]} */
    let text = ["Enter at least one matcher, for example alertname=\"DiskFull\"."];
    let found, warning, tone = "neutral";
    try {
      if (/^[^"]*=\s*"$/.test(wanted.at(-1) || "")) {
        text = ["Select or enter a value for the label."];
      } else if (wanted.length) {
        found = await matchingAlerts(wanted);
        ({ text, warning } = allowed ? await describeEffect(wanted, id, found, annotations) : { text: await edgeFormLinks(wanted), warning: "" });
        tone = found.alerts ? "info" : "neutral";
      }
    } catch (e) {
      text = [sentence(e instanceof Error ? e.message : String(e)), ...(found?.local ? await edgeFormLinks(wanted) : [])];
      tone = "critical";
    }
    if (requested !== area.value) return;
    effect.className = tone;
    effect.replaceChildren(...text);
    caution.replaceChildren(...(warning ? [banner("warning", sentence(warning))] : []));
    preview.lastChild?.replaceWith(alertList(wanted, found));
  };
  let timer = 0;
  area.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(update, DEBOUNCE_MS);
  });
  update();
  return { fields: [field("Matchers (an alert must match all of them)", area), suggestions(area), caution, effect], preview, read };
}

/**
 * Creates the fields for the start and the end.
 * @param {string} initialDuration
 * @param {Silence} [edited]
 */
function periodEditor(initialDuration, edited) {
  const begins = input("begins", edited ? localDateTime(new Date(edited.startsAt)) : "", { type: "datetime-local" });
  const ends = input("ends", edited ? localDateTime(new Date(edited.endsAt)).replace("T", " ") : initialDuration, { autocomplete: "off" });
  const result = element("small", { id: "ends-at" });
  const from = () => begins.value ? new Date(begins.value) : new Date(now());
  const until = () => parseDuration(ends.value) ? new Date(from().getTime() + parseDuration(ends.value)) : new Date(ends.value.trim().replace(" ", "T"));
  const help = () => `Enter a duration such as 2h or 1d12h, or a time such as ${localDateTime(new Date()).replace("T", " ")}.`;
  const update = () => result.replaceChildren(...(until().toJSON() ? ["The silence ends at ", when(until().toJSON()), "."] : [help()]));
  const presets = DURATIONS.map(duration => button(duration, () => {
    ends.value = duration;
    update();
  }));
  for (const one of [begins, ends]) one.addEventListener("input", update);
  ends.setAttribute("aria-describedby", result.id);
  update();
  const read = () => {
    if (!until().toJSON()) throw new Error(`Invalid duration or end time "${ends.value}". ${help()}`);
    // Keep the exact times of fields that were not edited, because changing the start time would create a new silence.
    return { startsAt: edited && begins.value === begins.defaultValue ? edited.startsAt : from().toISOString(),
      endsAt: edited && ends.value === ends.defaultValue ? edited.endsAt : until().toISOString() };
  };
  const end = element("div", { class: "field" }, element("label", { for: ends.id }, "Duration or end time"),
    element("div", { class: "durations" }, ends, ...presets), result);
  return { end, start: field("Start time", begins, "Leave it empty to start now."), read };
}

/**
 * Returns the initial values of a new silence. The URL has either an incident, or matchers and a comment as in Alertmanager's links.
 * @param {URLSearchParams} address
 * @returns {Promise<import("./silence_incident.js").Draft>}
 */
async function draftOf(address) {
  const incident = address.get("incident");
  if (incident && !edge) return incidentDraft(incident, address.get("scope") === "current");
  return { lines: matchers.split(address.get("filter") || ""), comment: address.get("comment") || "", duration: "2h", intro: [] };
}

/**
 * Renders the silence form.
 * @param {URLSearchParams} address
 * @param {string} id ID of the silence to edit, or "" for a new one.
 * @param {(work: () => Promise<unknown>) => void} act
 * @returns {Promise<Node[]>}
 */
export async function silenceForm(address, id, act) {
  const old = id ? await fetchSilence(id) : undefined, edited = old?.status.state === "expired" ? undefined : old;
  const denied = (old || await nodeInfo()).denied?.["silence.save"], back = id ? `#/silences/${encodeURIComponent(id)}` : "#/silences";
  const draft = await draftOf(address);
  const wanted = matcherEditor(old ? old.matchers.map(matchers.write) : draft.lines, edited ? id : "", !denied, draft.annotations);
  const period = periodEditor(draft.duration, edited), comment = input("comment", old?.comment || draft.comment);
  const author = edge && !(await nodeInfo()).login_is_creator ? input("author", old?.createdBy || await defaultCreator(), { autocomplete: "username" }) : undefined;
  const submit = button(edited ? "Save" : "Create silence", () => {}, { denied, attributes: denied ? {} : { type: "submit", class: "first" } });
  const form = element("form", { class: "card silence-form" }, ...wanted.fields, period.end, field("Comment", comment),
    element("div", { class: "grid" }, author ? field("Creator", author) : "", period.start),
    element("div", { class: "acts" }, submit, element("a", { class: "button", href: back }, "Cancel")));
  form.addEventListener("submit", event => {
    event.preventDefault();
    act(async () => {
      const times = period.read();
      if (author) localStorage.setItem("author", author.value);
      const response = await save({ id: edited ? id : "", matchers: wanted.read().map(matchers.parse), ...times, createdBy: author?.value || "",
        comment: comment.value, status: { state: "" } }, { annotations: draft.annotations });
      location.hash = `#/silences/${response.silenceID}`;
    });
  });
  const title = document.title = edited ? "Edit silence" : "New silence";
  return [heading(title, { parent: [id ? "Silence" : "Silences", back] }), ...(denied ? [banner("warning", sentence(denied))] : []),
    ...draft.intro, element("div", { class: "two" }, form, wanted.preview)];
}
