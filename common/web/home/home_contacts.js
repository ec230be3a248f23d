/* The user's own contact methods. The user can send a test page through each of them, and confirm it with its code. */
import { openPhoneSetup } from "./home_phone.js";
import { ApiError, callApi, element, send, timeoutSignal } from "../lib/page.js";
import { duration, methodName } from "../lib/paging_text.js";
import { badge, banner, button, field, padded, panel, refreshView, sentence } from "../lib/ui.js";

/**
 * @typedef {{receiver: string, after_ms: number, low_urgency: boolean, methods: {method: string, address: string, from: string}[]}} NotificationRule
 * @typedef {{name: string, is_user: boolean, warning: string, teams: string[], notification_rules: NotificationRule[]}} Profile
 * @typedef {{receiver: string, integration: string, accepted: boolean, error: string, accepted_after_ms?: number, confirmed_after_ms?: number}} TestResult
 */

const TEST_TIMEOUT_MS = 40000; // The node waits up to 20 seconds for the receivers.

/** @type {{user: string, running?: boolean, error?: string}} The latest request from this tab. The node has the results. */
let request = { user: "" };

/**
 * @param {string} path
 * @param {object} body
 * @returns {Promise<TestResult[]>}
 */
export async function requestTestPage(path, body) {
  const response = await send(path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) }, timeoutSignal(TEST_TIMEOUT_MS));
  if (!response.ok) {
    const answer = await response.json().catch(() => ({}));
    throw new ApiError(response.status, answer.detail || answer.error || `HTTP ${response.status}`);
  }
  return (await response.json()).results;
}

/**
 * The view stays usable during the test, because the user may need to acknowledge an incident.
 * @param {string} user
 */
async function runTest(user) {
  if (request.running) return;
  request = { user, running: true };
  refreshView();
  request = await requestTestPage("api/v1/test-page", {}).then(() => ({ user }), e => ({ user, error: e.message }));
  refreshView();
}

/** @type {(r: TestResult) => boolean} */
const isConfirmed = r => r.confirmed_after_ms !== undefined;
/** @type {(r: TestResult) => boolean} */
const hasFailed = r => !!r.error && !isConfirmed(r);
/** @type {(ms: number) => string} */
const seconds = ms => `${(ms / 1000).toFixed(ms < 10000 ? 1 : 0)} s`;

/**
 * @param {TestResult} r
 * @param {boolean} named Whether the receiver has several integrations.
 */
function resultLine(r, named) {
  const name = named ? `${methodName(r.integration)}: ` : "";
  if (hasFailed(r)) return element("p", { class: "text contact-warning" }, name + sentence(r.error));
  const delays = [r.accepted_after_ms === undefined ? "" : `Accepted after ${seconds(r.accepted_after_ms)}`,
    r.confirmed_after_ms === undefined ? "" : `Confirmed after ${seconds(r.confirmed_after_ms)}`];
  return element("div", { class: "soft" }, name + (delays.filter(text => text).join(" · ") || "Sending…"));
}

/** @param {TestResult[]} results */
function resultBadge(results) {
  if (results.some(hasFailed)) return badge("Failed", "critical", "cross");
  if (results.length && results.every(isConfirmed)) return badge("Confirmed", "fine", "check");
  return results.some(r => r.accepted) ? badge("Sent", "info", "send") : "";
}

/**
 * @param {NotificationRule} rule
 * @param {TestResult[]} results
 */
function ruleLine(rule, results) {
  const own = results.filter(r => r.receiver === rule.receiver);
  const timing = `${rule.after_ms ? `After ${duration(rule.after_ms)}` : "Immediately"}${rule.low_urgency ? ", for low urgency" : ""}`;
  const methods = rule.methods.map(m => `${methodName(m.method)}${m.address && ` to ${m.address}`}`).join(", ");
  return element("li", { class: "item" },
    element("div", { class: "spread" },
      element("div", {}, element("strong", {}, rule.receiver), " ", element("small", {}, methods), element("div", { class: "soft" }, timing)),
      resultBadge(own)),
    ...own.map(r => resultLine(r, own.length > 1)));
}

/**
 * @param {typeof request} state
 * @param {TestResult[]} results
 */
function testSummary({ running, error }, results) {
  if (error) return sentence(error);
  if (running) return "Sending a test page through each contact method…";
  const failed = results.filter(hasFailed).length, confirmed = results.filter(isConfirmed).length;
  if (!results.length) return "";
  return `${failed ? `${failed} of ${results.length} test pages failed. ` : ""}You have confirmed ${confirmed} of ${results.length} test pages.`;
}

/** @param {string} user */
function confirmForm(user) {
  const code = /** @type {HTMLInputElement} */ (element("input", { id: "test-code", required: "", inputmode: "numeric", autocomplete: "off" }));
  code.defaultValue = /[?&]code=(\d+)/.exec(location.hash)?.[1] || ""; // The link in a test page contains its code.
  const form = element("form", { id: "confirm-test", class: "panel-foot" }, field("Code in a test page", code),
    element("button", { type: "submit", id: "confirm-code", class: "first" }, "Confirm"));
  form.addEventListener("submit", async event => {
    event.preventDefault();
    request = await callApi("api/v1/test-page/confirm", { code: code.value }).then(() => ({ user }), e => ({ user, error: e.message }));
    if (!request.error) code.value = "";
    refreshView();
  });
  return form;
}

/**
 * @param {Profile} me
 * @param {boolean} [inProfile]
 */
export async function contactsPanel(me, inProfile = false) {
  const state = request.user === me.name ? request : { user: me.name };
  /** @type {{results: TestResult[]}} */
  const { results } = await callApi("api/v1/test-page");
  const numbers = [...new Set(me.notification_rules.flatMap(rule => rule.methods).map(m => m.from).filter(number => number))];
  return panel(inProfile ? "Test page" : "My contact methods", [
    me.warning && padded(banner("warning", `${me.warning}.`)),
    element("ul", { class: "plain", id: "contact-methods" }, ...me.notification_rules.map(rule => ruleLine(rule, results))),
    results.some(r => !isConfirmed(r)) ? confirmForm(me.name) : "",
    element("div", { id: "test-result", class: "panel-foot", role: "status" }, ...[testSummary(state, results)].filter(text => text)),
  ], element("div", { class: "contact-actions" },
    inProfile ? "" : element("a", { class: "button", id: "edit-contacts", href: "#/profile" }, "Edit"),
    button("Phone setup", () => openPhoneSetup(numbers), { attributes: { id: "phone-setup", "aria-haspopup": "dialog" } }),
    button("Send test", () => runTest(me.name), { shape: "send", attributes: { id: "test-page" } })));
}
