/* Text that several views share: delays, contact methods and the targets of escalation steps. */
import { displayName } from "./names.js";
import { element, labelOf } from "./page.js";
import { edge } from "../tier.js";
import { when } from "./times.js";
import { badge, personLink, sentence } from "./ui.js";

/**
 * @typedef {{team: string, role?: string, schedule?: string, receiver?: string, users?: string[], replaced?: string[],
 *   until?: string, intended_gap?: boolean, warnings: string[]}} Target
 */

const METHODS = {
  call: "Phone call", sms: "SMS", email: "Email", webhook: "Webhook", request: "HTTP request", slack: "Slack", telegram: "Telegram",
  pushover: "Pushover", pagerduty: "PagerDuty", opsgenie: "Opsgenie", victorops: "VictorOps", discord: "Discord",
  msteams: "Microsoft Teams", msteamsv2: "Microsoft Teams", mattermost: "Mattermost",
};

/** @param {string} method "call", "sms" or the name of an integration. */
export function methodName(method) {
  return labelOf(METHODS, method);
}

/**
 * Formats a length of time exactly to the second, such as "1 h 30 min".
 * @param {number} ms
 */
export function duration(ms) {
  const s = Math.round(ms / 1000);
  /** @type {[number, string][]} */
  const parts = [[Math.floor(s / 86400), "d"], [Math.floor(s / 3600) % 24, "h"], [Math.floor(s / 60) % 60, "min"], [s % 60, "s"]];
  return parts.filter(([n]) => n).map(part => part.join(" ")).join(" ") || "0 s";
}

/**
 * Names the side that the view can speak for while a site and the global tier page independently. Otherwise returns "".
 * @param {import("../incidents/incident.js").Incident} i
 */
export function limitedPager(i) {
  return edge ? "This edge" : i.unreachable?.may_page ? "The global tier" : "";
}

/** @param {string} name */
export function teamLink(name, attributes = {}) {
  return element("a", { href: `#/teams/${encodeURIComponent(name)}`, ...attributes }, name);
}

/** @param {string} name */
export function scheduleLink(name) {
  return element("a", { href: `#/schedules/${encodeURIComponent(name)}` }, name);
}

/**
 * Shows who the target would page now.
 * @param {Target} t
 * @returns {HTMLElement}
 */
export function recipients(t) {
  const noOne = t.intended_gap ? badge("No one (intended gap)", "neutral") : badge("No one on call", "critical", "warning");
  return element("span", { class: "recipients" },
    ...(t.receiver ? [badge(t.receiver, "neutral", "send")] : t.users?.length ? t.users.map(name => personLink(name)) : [noOne]),
    ...(t.replaced ? [element("small", {}, `covering for ${t.replaced.map(displayName).join(", ")}`)] : []));
}

/**
 * Shows the contact methods of the target that cannot work.
 * @param {Target} t
 */
export function contactWarnings(t) {
  return t.warnings.map(text => element("p", { class: "contact-warning" }, sentence(`Warning: ${text}`)));
}

/**
 * Shows who the target would page now, why, and until when.
 * @param {Target} t
 * @param {string} team The team whose view shows the target.
 * @returns {HTMLElement}
 */
export function targetLine(t, team) {
  const reasons = [t.role && [`role ${t.role}`], t.team !== team && ["team ", teamLink(t.team)], t.schedule && ["schedule ", scheduleLink(t.schedule)],
    t.receiver && ["shared receiver"], t.until && ["until ", when(t.until)]].filter(Array.isArray);
  return element("div", { class: "target" }, recipients(t),
    element("small", {}, ...reasons.flatMap((reason, n) => n ? [" · ", ...reason] : reason)), ...contactWarnings(t));
}
