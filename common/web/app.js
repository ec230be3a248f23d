/* Entry point of the web interface. It shows the view that the URL selects, and refreshes it every few seconds while
 * the tab is visible. */
import { alerts } from "./alerts.js";
import { skew } from "./clock.js";
import { digest } from "./digest.js";
import { frame, highlightNav } from "./frame.js";
import { history } from "./history.js";
import { fullTitle, home, outcome, perform, show } from "./incident.js";
import { incidents } from "./incidents.js";
import { parseFragment } from "./links.js";
import * as login from "./login.js";
import { sites, teams } from "./organisation.js";
import { PROXY_LOGIN, ApiError, abortPending, callApi, element, linkKey } from "./page.js";
import { isCurrent } from "./places.js";
import * as presence from "./presence.js";
import { disableView, display } from "./renew.js";
import { schedule, schedules } from "./schedules.js";
import { form, silence, silences } from "./silences.js";
import { status } from "./status.js";
import { edge } from "./tier.js";

const LIVENESS_CHECK_MS = 10000; // How long to wait for a response before checking whether the node is reachable.
const main = /** @type {HTMLElement} */ (document.getElementById("main"));
const who = element("span", { id: "who" });
let acting = false;
// True if a login is required. Refreshing stops, because each request would open the browser's login prompt.
let loginRequired = false;
let sessionLoaded = false; // True once the current user and the other nodes have been requested.
let timer = 0;
/** @type {import("./incident.js").Outcome | undefined} */
let lastOutcome; // Result of the user's last action on the incident.

/**
 * Shows an error banner, or removes it if `e` is omitted. The "unseen" banner reports a failed load until a load
 * succeeds. The "undone" banner reports a failed action until an action succeeds or the URL changes.
 * @param {"unseen" | "undone"} id
 * @param {unknown} [e]
 * @param {...Node} more
 */
function setErrorBanner(id, e, ...more) {
  document.getElementById(id)?.remove();
  if (e) main.before(element("div", { id, class: "wrong", role: "alert" }, e instanceof Error ? e.message : String(e), ...more));
}

/**
 * Starts a login. If the URL contains a page link's key, removes the key so that the browser asks for credentials.
 * @param {unknown} e
 */
function logIn(e) {
  const plain = location.hash.split("?")[0] || "";
  // The proxy may serve this view without a login, but it always protects the path "login".
  if (login.byProxy() || (e instanceof Error && e.message === PROXY_LOGIN)) location.assign(`login${plain}`);
  else if (home) location.assign(home + plain);
  else if (linkKey() && plain !== location.hash) location.hash = plain;
  else load();
}

/**
 * Shows why the view could not be loaded, with a login button if authentication is required.
 * @param {unknown} e
 */
function showLoadError(e) {
  loginRequired = e instanceof ApiError && (e.status === 401 || (e.status === 403 && !!linkKey()));
  // A 4xx response shows that the node is reachable, so do not treat it as an outage.
  if (!loginRequired && e instanceof ApiError && e.status >= 400 && e.status < 500) {
    if (!isCurrent()) main.replaceChildren();
    setErrorBanner("unseen", e);
    return;
  }
  if (!loginRequired) {
    presence.recordFailure();
    main.classList.add("old");
    setErrorBanner("unseen", e, ...presence.outageNotice(refresh));
    return;
  }
  sessionLoaded = false;
  who.replaceChildren();
  const button = element("button", { type: "button", id: "login", class: "first" }, "Log in");
  button.addEventListener("click", () => logIn(e));
  main.replaceChildren();
  setErrorBanner("unseen", e, element("div", { class: "acts" }, button));
}

/**
 * @param {string} id
 * @returns {Promise<Node[]>}
 */
async function incident(id) {
  const response = await callApi(`api/v1/incidents/${encodeURIComponent(id)}`);
  const i = { ...response.incident, ...response }; // An edge nests most fields under `incident`.
  document.title = `${i.state === "triggered" ? "● " : ""}${fullTitle(i)}`;
  return show(i, (name, body) => act(id, name, body), lastOutcome);
}

/**
 * Returns true if the view refreshes automatically. Forms do not, because they are being edited, and the history does
 * not, because each refresh makes the node run a search.
 */
function autoRefreshes() {
  return !/^#\/(history|silences\/(new|.*\/edit))/.test(location.hash);
}

/**
 * Renders the view for a URL fragment. Alertmanager's URLs work too.
 * @param {string} address
 * @returns {Promise<Node[]>}
 */
function view(address) {
  const { name, id, more, asked } = parseFragment(address);
  if (name === "alerts" || (edge && !name)) return alerts(asked);
  if (name === "silences" && (id === "new" || more === "edit")) return form(asked, id === "new" ? "" : id, runAction);
  if (name === "silences") return id ? silence(id, runAction) : silences(asked, runAction);
  if (name === "history") return history(asked);
  if (name === "digests") return digest(id, runAction);
  if (name === "sites") return sites();
  if (name === "teams") return teams();
  if (name === "schedules") return id ? schedule(id, runAction) : schedules();
  if (name === "status") return status();
  return id ? incident(id) : incidents(asked, runAction);
}

/**
 * Loads the current user and the list of other nodes. It runs after the first response, so that the browser does not
 * show two login prompts.
 */
async function loadSession() {
  sessionLoaded = true;
  await login.show(who, () => showLoadError(new ApiError(401, "You have logged out.")), e => setErrorBanner("undone", e));
  await presence.loadOtherNodes(edge).catch(() => undefined); // The node list is optional, so ignore errors.
}

function onResponse() {
  const off = Math.round(Math.abs(skew()) / 60e3);
  presence.recordSuccess();
  document.getElementById("clock")?.remove();
  if (off) main.before(element("p", { id: "clock", class: "soft" }, `This device's clock differs from the node's by ${off} min. Relative times use the node's clock.`));
  setErrorBanner("unseen");
  main.classList.remove("old");
}

async function load() {
  const asked = location.hash;
  let livenessTimer = 0;
  /** @type {Promise<never>} */
  const unreachable = new Promise((_, fail) => {
    livenessTimer = setInterval(() => presence.check().catch(e => {
      fail(e);
      abortPending();
    }), LIVENESS_CHECK_MS);
  });
  // A page link only gives access to one incident, and the other views require a login.
  document.querySelector("nav")?.toggleAttribute("hidden", !!linkKey());
  highlightNav(asked);
  try {
    const parts = await Promise.race([view(asked), unreachable]);
    if (asked !== location.hash) return;
    onResponse();
    loginRequired = false;
    display(main, parts);
  } catch (e) {
    if (asked === location.hash) showLoadError(e);
  } finally {
    clearInterval(livenessTimer);
  }
  if (!sessionLoaded && !loginRequired && !linkKey()) loadSession();
}

/** Refreshes the current view. For views that do not refresh, it only checks that the node is reachable. */
async function refresh() {
  if (!document.hidden && !acting && !loginRequired) {
    main.classList.toggle("old", main.classList.contains("old") || presence.stale());
    if (autoRefreshes()) await load();
    else await presence.check().then(onResponse, showLoadError);
  }
  scheduleRefresh();
}

function scheduleRefresh() {
  clearTimeout(timer);
  timer = setTimeout(refresh, presence.refreshDelay());
}

/**
 * Performs a user action. Further actions are ignored until it completes.
 * @param {() => Promise<unknown>} work
 */
async function runAction(work) {
  if (acting) return;
  acting = true;
  const resume = disableView(main);
  try {
    await work();
    setErrorBanner("undone");
    await load();
  } catch (e) {
    setErrorBanner("undone", e);
  } finally {
    acting = false;
    resume();
  }
}

/**
 * @param {string} id
 * @param {string} name
 * @param {object} body
 */
async function act(id, name, body) {
  await runAction(async () => {
    try {
      lastOutcome = outcome(name, await perform(id, name, body));
      const note = /** @type {HTMLInputElement | null} */ (document.getElementById("note"));
      if (note) note.value = "";
    } catch (e) {
      lastOutcome = outcome(name, e);
    }
  });
  document.getElementById("outcome")?.focus(); // The button has disappeared, so move the keyboard focus to the result.
}

frame(home);
document.querySelector("nav")?.append(who);
addEventListener("hashchange", () => {
  lastOutcome = undefined;
  setErrorBanner("undone");
  load();
});
document.addEventListener("visibilitychange", () => document.hidden || refresh());
addEventListener("online", refresh);
load().then(scheduleRefresh);
