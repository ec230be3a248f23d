/* Helpers shared by all views: creating elements without interpreting strings as HTML, formatting text, and calling
 * the API. */
import { updateSkew } from "./clock.js";
export { timeDistance, when } from "./times.js";

// Longer strings are truncated, so that a phone does not have to lay out huge texts at every refresh.
const MAX_TEXT_LENGTH = 10000;

/**
 * Creates an element with attributes and children. Strings always become text nodes and are never parsed as HTML.
 * @param {string} name
 * @param {Record<string, string>} attributes
 * @param {...(Node | string)} children
 * @returns {HTMLElement}
 */
export function element(name, attributes, ...children) {
  const e = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) e.setAttribute(key, value);
  const whole = name === "pre" || name === "textarea"; // Text that the user copies or edits is never truncated.
  e.append(...children.map(one => typeof one === "string" && one.length > MAX_TEXT_LENGTH && !whole
    ? `${one.slice(0, MAX_TEXT_LENGTH)} … (${count(one.length - MAX_TEXT_LENGTH, "more character")})` : one));
  if (/^text\b/.test(attributes.class || "") && isTall(e.textContent || "")) e.classList.add("tall");
  return e;
}

/**
 * Returns true if the text could fill a phone's screen. Only such texts get a scroll box, because a scroll box is more
 * expensive to render than the text.
 * @param {string} text
 * @returns {boolean}
 */
function isTall(text) {
  return text.length > 300 || text.split("\n").length > 8;
}

/**
 * Returns a link without credentials if `url` is an HTTP or HTTPS URL that was not truncated. Otherwise returns `url` as plain text.
 * @param {string} url
 * @param {string} text
 * @returns {Node | string}
 */
export function link(url, text) {
  if (!/^https?:\/\//i.test(url) || url.endsWith("…")) return url;
  const a = /** @type {HTMLAnchorElement} */ (element("a", { href: url, rel: "noreferrer noopener" }, text));
  if (a.username || a.password) {
    a.username = a.password = "";
    if (text === url) a.textContent = a.href;
  }
  return a.host ? a : url;
}

/**
 * Formats a count with a noun that has a regular plural, such as "1 alert" or "2 alerts".
 * @param {number} n
 * @param {string} noun
 * @returns {string}
 */
export function count(n, noun) {
  return `${n} ${noun}${n === 1 ? "" : "s"}`;
}

/**
 * Returns the display text for a code from the API. An unknown code, which a newer node may send, is shown unchanged
 * except that underscores become spaces.
 * @param {Record<string, string>} labels
 * @param {string} code
 * @returns {string}
 */
export function labelOf(labels, code) {
  return (Object.hasOwn(labels, code) && labels[code]) || code.replace(/_/g, " ");
}

/** An error from the API. A `status` of 0 means that no response arrived, or that a proxy responded with 502 or 504. */
export class ApiError extends Error {
  /**
   * @param {number} status
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/**
 * Parses JSON and replaces lone surrogates with U+FFFD, because they cannot be encoded in a URL.
 * @param {string} text
 * @returns {any}
 */
function parseJson(text) {
  const surrogates = /\\\\|\\ud[89ab]..(\\ud[c-f]..)?|\\ud[c-f]../gi;
  return JSON.parse(/\\ud/i.test(text) ? text.replace(surrogates, (found, second) => second || found === "\\\\" ? found : "\\ufffd") : text);
}

// Timeout for POST requests and for requests with a page link's key, long enough for a mobile network. Other requests
// have no timeout, because they may wait at a password prompt.
const TIMEOUT_MS = 20000;

/**
 * Returns the key from a page link, or "" if there is none. The key is passed to the API in a header.
 * @returns {string}
 */
export function linkKey() {
  return (/^#\/(incidents|digests)\//.test(location.hash) && new URLSearchParams(location.hash.split("?")[1] || "").get("key")) || "";
}

export const PROXY_LOGIN = "The authentication proxy requires you to log in.";
const NO_RESPONSE = "This node is not responding. Check your connection or try another node.";
let waiting = new AbortController(); // Aborts the requests that have no timeout.
let challenged = false;

/** Returns true if the last 401 response asked for the browser's own password prompt. */
export function usesPasswordPrompt() {
  return challenged;
}

/** Aborts all requests that have no timeout, including new ones, until resumeRequests is called. */
export function stopRequests() {
  waiting.abort();
}

export function resumeRequests() {
  if (waiting.signal.aborted) waiting = new AbortController();
}

/** Aborts all pending requests that have no timeout. Called when the node is unreachable. */
export function abortPending() {
  stopRequests();
  resumeRequests();
}

/**
 * @param {number} ms
 * @returns {AbortSignal}
 */
export function timeoutSignal(ms) {
  const patience = new AbortController();
  setTimeout(() => patience.abort(), ms);
  return patience.signal;
}

/**
 * Sends a request and returns the node's response. Throws if the node is unreachable, or if a proxy responds with a
 * redirect or a gateway error.
 * @param {string} path Relative to the interface's base URL.
 * @param {RequestInit} request
 * @param {AbortSignal} [patience]
 * @returns {Promise<Response>}
 */
export async function send(path, request, patience = waiting.signal) {
  // On a node that has a login view, this header suppresses the browser's own password prompt.
  const headers = new Headers(request.headers);
  headers.set("X-Requested-With", "tocsin");
  // Build the URL without any credentials from the address bar, because fetch rejects URLs that contain them.
  const response = await fetch(new URL(path, location.origin + location.pathname), { ...request, headers, redirect: "manual", signal: patience })
    .catch(() => { throw new ApiError(0, NO_RESPONSE); });
  if (response.type === "opaqueredirect") throw new ApiError(401, PROXY_LOGIN);
  if (response.status === 502 || response.status === 504) throw new ApiError(0, NO_RESPONSE);
  if (response.status === 401) challenged = response.headers.has("WWW-Authenticate");
  updateSkew(response);
  return response;
}

/**
 * Calls the API and returns the parsed JSON. Throws if the response is an error.
 * @param {string} path Relative to the interface's base URL.
 * @param {object} [body] If given, it is sent as JSON.
 * @param {string} [method]
 * @returns {Promise<any>}
 */
export async function callApi(path, body, method = body === undefined ? "GET" : "POST") {
  /** @type {Record<string, string>} */
  const headers = linkKey() ? { "Tocsin-Key": linkKey() } : {};
  if (body !== undefined) headers["Content-Type"] = "application/json";
  const response = await send(path, { method, headers, ...(body ? { body: JSON.stringify(body) } : {}) },
    body !== undefined || linkKey() ? timeoutSignal(TIMEOUT_MS) : undefined);
  const result = await response.text().then(parseJson).catch(() => ({}));
  if (response.status === 401 && !result.error) throw new ApiError(401, "Authentication failed. Log in with a valid username and password.");
  if (!response.ok) throw new ApiError(response.status, result.detail || result.error || result.message || (typeof result === "string" && result) || `HTTP ${response.status}`);
  return result;
}
