/* Entry point of the web interface. It shows the view that the URL selects, and refreshes it every few seconds while
 * the tab is visible. */
import { errorView } from "./frame/error_view.js";
import { frame, highlightNav } from "./frame/frame.js";
import { parseFragment } from "./frame/links.js";
import * as login from "./frame/login.js";
import { isLoginAddress, loginMethods, loginView, requestedAddress } from "./frame/login_view.js";
import { resetNode, showClockSkew, showNode, showStale } from "./frame/notices.js";
import { PROXY_LOGIN, ApiError, abortPending, callApi, element, linkKey, resumeRequests, stopRequests, usesPasswordPrompt } from "./lib/page.js";
import { home } from "./frame/link_prefix.js";
import { isPasswordAddress, takePasswordLink } from "./frame/password_link.js";
import { isCurrent, view as displayed } from "./frame/places.js";
import * as presence from "./frame/presence.js";
import { disableView, display } from "./frame/renew.js";
import { findRoute, preloadViews } from "./routes.js";
import { edge } from "./tier.js";

const LIVENESS_CHECK_MS = 10000; // How long to wait for a response before checking whether the node is reachable.
const STALE_CHECK_MS = 5000;
const TITLE_SUFFIX = " · tocsin";
const main = /** @type {HTMLElement} */ (document.getElementById("main"));
const who = element("span", { id: "who" });
let acting = false;
// True if a login is required. Refreshing stops, because each request would be rejected or open the browser's login prompt.
let loginRequired = false;
let sessionLoaded = false; // True once the current user and the other nodes have been requested.
let logouts = 0; // Counts logouts, so that a response from before a logout is not displayed after it.
let timer = 0;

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
 * Starts a login. If the URL contains a page link's key, removes the key so that the node asks for a login.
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

function showsLoginView() {
  return !!document.getElementById("login-view");
}

/** Returns true if a link has opened a view that works without a login. The other views require one. */
function isLinkView() {
  return !!linkKey() || isPasswordAddress();
}

/** Shows the view that the user requested before logging in. */
function onLogin() {
  if (isLoginAddress(location.hash)) location.replace(location.origin + location.pathname + location.search + requestedAddress());
  else load();
}

/**
 * Returns false for page links, proxies and edges without sessions. Asking such an edge for its login methods would
 * open the browser's password prompt. An edge has sessions if it has roles.
 */
function canUseLoginView() {
  return !(linkKey() || home || login.byProxy() || usesPasswordPrompt() || (edge && login.currentUser() && !login.roles()));
}

/**
 * Shows the login view if the error calls for it.
 * @param {unknown} e
 * @param {string} [notice]
 * @returns {Promise<boolean>} True if the error has been handled.
 */
async function offerLogin(e, notice = login.currentUser() && "Your session has ended. Log in again to continue.") {
  if (!(e instanceof ApiError) || e.status !== 401 || e.message === PROXY_LOGIN || !canUseLoginView()) return false;
  if (showsLoginView() && displayed.shown === `login ${location.hash}`) return true; // Keep the user's input.
  const asked = location.hash, methods = await loginMethods();
  if (asked !== location.hash) return true;
  if (!methods) return false;
  loginRequired = true;
  sessionLoaded = false;
  login.forget();
  who.replaceChildren();
  resetNode();
  onResponse();
  document.title = "Log in to tocsin";
  document.querySelector("nav")?.toggleAttribute("hidden", true);
  displayed.shown = `login ${asked}`; // Differs from every URL, so the next view replaces this one instead of updating it.
  main.replaceChildren(loginView(methods, notice, onLogin));
  focusLoginView();
  return true;
}

function focusLoginView() {
  /** @type {HTMLElement | null} */ (document.querySelector("#login-view :is(button, input)"))?.focus();
}

/** Makes the views discard their selections and the result of the last action. */
function leaveView() {
  dispatchEvent(new Event("leaveview"));
  setErrorBanner("undone");
}

/** Called after a logout in this tab or another. A link does not depend on the login, so its view stays. */
function onLogout() {
  const e = new ApiError(401, "You have logged out.");
  if (isLinkView()) {
    sessionLoaded = false;
    login.forget();
    return;
  }
  logouts++;
  loginRequired = true;
  if (!canUseLoginView()) stopRequests(); // The requests of a running refresh would open the browser's password prompt.
  leaveView();
  showLoadError(e, e.message);
}

/** Appends the product name to the title that the view has set. */
function completeTitle() {
  if (!document.title.endsWith(TITLE_SUFFIX)) document.title += TITLE_SUFFIX;
}

/**
 * Shows an error in place of the requested view. An unchanged error is left alone, so that it keeps the focus.
 * @param {unknown} e
 */
function showErrorView(e) {
  const parts = errorView(e, linkKey() ? undefined : `${home}#/`), address = `error ${location.hash}`;
  completeTitle();
  updateNode();
  if (displayed.shown === address && parts.every((part, n) => part.isEqualNode(main.children[n] || null))) return;
  setErrorBanner("unseen");
  displayed.shown = address; // Differs from every URL, so the next view replaces this one instead of updating it.
  main.classList.remove("old");
  main.replaceChildren(...parts);
}

/**
 * Shows why the view could not be loaded, with the login view or a login button if authentication is required.
 * @param {unknown} e
 * @param {string} [notice] Text for the login view.
 */
async function showLoadError(e, notice) {
  if (await offerLogin(e, notice)) return;
  loginRequired = e instanceof ApiError && (e.status === 401 || (e.status === 403 && !!linkKey()));
  showStale();
  if (loginRequired) {
    showLoginButton(e);
    return;
  }
  const status = e instanceof ApiError ? e.status : undefined;
  // A 4xx response shows that the node is reachable, so do not treat it as an outage.
  const rejected = !!status && status >= 400 && status < 500;
  if (!rejected) presence.recordFailure();
  if (!isCurrent() && status !== 0) showErrorView(e);
  else if (rejected) {
    // The displayed object or the user has been removed, so the data is out of date.
    if (status === 403 || status === 404) main.classList.add("old");
    setErrorBanner("unseen", e);
  } else {
    main.querySelector(".loading")?.remove();
    main.classList.add("old");
    setErrorBanner("unseen", e, ...presence.outageNotice(refresh));
  }
}

/**
 * Asks for a login that the browser or a proxy handles.
 * @param {unknown} e
 */
function showLoginButton(e) {
  sessionLoaded = false;
  who.replaceChildren();
  resetNode();
  const button = element("button", { type: "button", id: "login", class: "first" }, "Log in");
  button.addEventListener("click", () => logIn(e));
  main.replaceChildren();
  setErrorBanner("unseen", e, element("div", { class: "acts" }, button));
}

/**
 * Continues to the requested view if the user is already logged in. Otherwise it throws, which shows the login view.
 * @returns {Promise<Node[]>}
 */
async function leaveLoginAddress() {
  await callApi("api/tocsin/v1/login");
  if (isLoginAddress(location.hash)) onLogin();
  return [];
}

/**
 * Renders the view for a URL fragment. Alertmanager's URLs work too.
 * @param {string} address
 * @returns {Promise<Node[]>}
 */
async function view(address) {
  if (isLoginAddress(address)) return leaveLoginAddress();
  const parsed = parseFragment(address);
  return findRoute(parsed).render(parsed, { run: runAction });
}

/**
 * Loads the current user and the list of other nodes. It runs after the first response, so that the browser does not
 * show two login prompts.
 */
async function loadSession() {
  sessionLoaded = true;
  // Some views load nothing from the node, so this may be the first request that requires a login.
  if (await offerLogin(await login.show(who, onLogout, e => setErrorBanner("undone", e)))) return;
  await presence.loadOtherNodes(edge).catch(() => undefined); // The node list is optional, so ignore errors.
}

function onResponse() {
  presence.recordSuccess();
  showClockSkew();
  showStale();
  setErrorBanner("unseen");
  main.classList.toggle("old", false); // Unlike remove(), this does not touch the element if nothing changes.
}

/** Updates the header and the banner about the node. Like loadSession, it runs after the view has loaded. */
function updateNode() {
  if (isLinkView() || home) resetNode();
  else showNode();
}

/** Marks the view as out of date if the node has not responded for a while, unless an error already says so. */
function markIfStale() {
  const since = presence.staleSince();
  if (!since || document.hidden || loginRequired || document.getElementById("unseen")) return;
  main.classList.add("old");
  showStale(since);
}

async function load() {
  resumeRequests();
  takePasswordLink();
  if (isPasswordAddress()) { // The link may log in as another user.
    sessionLoaded = false;
    who.replaceChildren();
  }
  const asked = location.hash, logoutsBefore = logouts;
  let livenessTimer = 0;
  /** @type {Promise<never>} */
  const unreachable = new Promise((_, fail) => {
    livenessTimer = setInterval(() => presence.check().catch(e => {
      fail(e);
      abortPending();
    }), LIVENESS_CHECK_MS);
  });
  document.querySelector("nav")?.toggleAttribute("hidden", isLinkView() || showsLoginView());
  highlightNav(asked);
  // The style sheet shows a progress bar if this takes more than a moment.
  main.classList.toggle("navigating", !isCurrent());
  try {
    const parts = await Promise.race([view(asked), unreachable]);
    if (asked !== location.hash || logouts !== logoutsBefore) return;
    onResponse();
    loginRequired = false;
    document.querySelector("nav")?.toggleAttribute("hidden", isLinkView());
    display(main, parts);
    completeTitle();
    updateNode();
  } catch (e) {
    if (asked === location.hash && logouts === logoutsBefore) await showLoadError(e);
  } finally {
    clearInterval(livenessTimer);
    if (asked === location.hash) main.classList.toggle("navigating", false);
  }
  if (!sessionLoaded && !loginRequired && !isLinkView()) loadSession();
}

/** Checks that the node is reachable, without loading the view. */
async function checkNode() {
  try {
    await presence.check();
  } catch (e) {
    if (!loginRequired) await showLoadError(e);
    return;
  }
  // A logout or an error may replace the view during the check, and onResponse would remove its text.
  if (loginRequired) return;
  if (isCurrent()) onResponse();
  updateNode();
}

/** Refreshes the current view. For views that do not refresh, it only checks that the node is reachable. */
async function refresh() {
  // While a form changes the password, the user briefly has no session.
  if (!document.hidden && !acting && !loginRequired && !document.querySelector("form[aria-busy] #current-password")) {
    markIfStale();
    const failed = !isCurrent() && !main.classList.contains("navigating");
    if (failed || findRoute(parseFragment(location.hash)).refreshes !== false) await load();
    else await checkNode();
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
    setErrorBanner("undone", await offerLogin(e) ? "Your last action was not applied because your session had ended. Repeat it after you log in." : e);
  } finally {
    acting = false;
    resume();
    focusLoginView();
  }
}

frame(home);
resetNode();
document.getElementById("top")?.append(who);
addEventListener("hashchange", () => {
  leaveView();
  load();
});
document.addEventListener("visibilitychange", () => {
  if (document.hidden) return;
  // The user may have logged in using another tab.
  if (showsLoginView()) callApi("api/tocsin/v1/login").then(onLogin, () => undefined);
  else refresh();
});
addEventListener("online", refresh);
addEventListener("refreshview", load);
setInterval(markIfStale, STALE_CHECK_MS);
load().then(scheduleRefresh).then(preloadViews);
