/* Entry point of the web interface. It shows the view that the URL selects, and refreshes it every few seconds while
 * the tab is visible. */
import { alerts } from "./alerts.js";
import { skew } from "./clock.js";
import { frame, mark } from "./frame.js";
import { history } from "./history.js";
import { home, outcome, perform, show } from "./incident.js";
import { incidents } from "./incidents.js";
import { read } from "./links.js";
import * as login from "./login.js";
import { sites, teams } from "./organisation.js";
import { PROXY_LOGIN, Refused, abandon, ask, element, key } from "./page.js";
import { stands } from "./places.js";
import * as presence from "./presence.js";
import { pause, put } from "./renew.js";
import { schedule, schedules } from "./schedules.js";
import { form, silence, silences } from "./silences.js";
import { status } from "./status.js";
import { edge } from "./tier.js";

const PATIENCE_MS = 10000; // How long to wait for a response before checking whether the node is reachable.
const main = /** @type {HTMLElement} */ (document.getElementById("main"));
const who = element("span", { id: "who" });
let acting = false;
// True if a login is required. Refreshing stops, because each request would open the browser's login prompt.
let locked = false;
let greeted = false; // True once the current user and the other nodes have been requested.
let timer = 0;
/** @type {import("./incident.js").Outcome | undefined} */
let last; // Result of the user's last action on the incident.

/**
 * Shows an error banner, or removes it if `e` is omitted. The "unseen" banner reports a failed load until a load
 * succeeds. The "undone" banner reports a failed action until an action succeeds.
 * @param {"unseen" | "undone"} id
 * @param {unknown} [e]
 * @param {...Node} more
 */
function complain(id, e, ...more) {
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
  else if (key() && plain !== location.hash) location.hash = plain;
  else load();
}

/**
 * Shows why the view could not be loaded, with a login button if authentication is required.
 * @param {unknown} e
 */
function refuse(e) {
  locked = e instanceof Refused && (e.status === 401 || (e.status === 403 && !!key()));
  // A 4xx response shows that the node is reachable, so do not treat it as an outage.
  if (!locked && e instanceof Refused && e.status >= 400 && e.status < 500) {
    if (!stands()) main.replaceChildren();
    complain("unseen", e);
    return;
  }
  if (!locked) {
    presence.missed();
    main.classList.add("old");
    complain("unseen", e, ...presence.advice(renew));
    return;
  }
  greeted = false;
  who.replaceChildren();
  const button = element("button", { type: "button", id: "login", class: "first" }, "Log in");
  button.addEventListener("click", () => logIn(e));
  main.replaceChildren();
  complain("unseen", e, element("div", { class: "acts" }, button));
}

/**
 * @param {string} id
 * @returns {Promise<Node[]>}
 */
async function incident(id) {
  const said = await ask(`api/v1/incidents/${encodeURIComponent(id)}`);
  const i = { ...said.incident, ...said }; // An edge nests most fields under `incident`.
  document.title = `${i.state === "triggered" ? "● " : ""}${i.title}`;
  return show(i, (name, body) => act(id, name, body), last);
}

/**
 * Returns true if the view refreshes automatically. Forms do not, because they are being edited, and the history does
 * not, because each refresh makes the node run a search.
 */
function renews() {
  return !/^#\/(history|silences\/(new|.*\/edit))/.test(location.hash);
}

/**
 * Renders the view for a URL fragment. Alertmanager's URLs work too.
 * @param {string} address
 * @returns {Promise<Node[]>}
 */
function view(address) {
  const { name, id, more, asked } = read(address);
  if (name === "alerts" || (edge && !name)) return alerts(asked);
  if (name === "silences" && (id === "new" || more === "edit")) return form(asked, id === "new" ? "" : id, carryOut);
  if (name === "silences") return id ? silence(id, carryOut) : silences(asked, carryOut);
  if (name === "history") return history(asked);
  if (name === "sites") return sites();
  if (name === "teams") return teams();
  if (name === "schedules") return id ? schedule(id, carryOut) : schedules();
  if (name === "status") return status();
  return id ? incident(id) : incidents(asked, carryOut);
}

/**
 * Loads the current user and the list of other nodes. It runs after the first response, so that the browser does not
 * show two login prompts.
 */
async function greet() {
  greeted = true;
  await login.show(who, () => refuse(new Refused(401, "You have logged out.")), e => complain("undone", e));
  await presence.learn(edge).catch(() => undefined); // The node list is optional, so ignore errors.
}

function answered() {
  const off = Math.round(Math.abs(skew()) / 60e3);
  presence.answered();
  document.getElementById("clock")?.remove();
  if (off) main.before(element("p", { id: "clock", class: "soft" }, `The clocks of this device and of the node differ by ${off} min. Ages are by the node's.`));
  complain("unseen");
  main.classList.remove("old");
}

async function load() {
  const asked = location.hash;
  let doubt = 0;
  /** @type {Promise<never>} */
  const gone = new Promise((_, fail) => {
    doubt = setInterval(() => presence.check().catch(e => {
      fail(e);
      abandon();
    }), PATIENCE_MS);
  });
  // A page link only gives access to one incident, and the other views require a login.
  document.querySelector("nav")?.toggleAttribute("hidden", !!key());
  mark(asked);
  try {
    const parts = await Promise.race([view(asked), gone]);
    if (asked !== location.hash) return;
    answered();
    locked = false;
    put(main, parts);
  } catch (e) {
    if (asked === location.hash) refuse(e);
  } finally {
    clearInterval(doubt);
  }
  if (!greeted && !locked && !key()) greet();
}

/** Refreshes the current view. For views that do not refresh, it only checks that the node is reachable. */
async function renew() {
  if (!document.hidden && !acting && !locked) {
    main.classList.toggle("old", main.classList.contains("old") || presence.stale());
    if (renews()) await load();
    else await presence.check().then(answered, refuse);
  }
  later();
}

function later() {
  clearTimeout(timer);
  timer = setTimeout(renew, presence.pause());
}

/**
 * Performs a user action. Further actions are ignored until it completes.
 * @param {() => Promise<unknown>} work
 */
async function carryOut(work) {
  if (acting) return;
  acting = true;
  const resume = pause(main);
  try {
    await work();
    complain("undone");
    await load();
  } catch (e) {
    complain("undone", e);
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
  await carryOut(async () => {
    try {
      last = outcome(name, await perform(id, name, body));
      const note = /** @type {HTMLInputElement | null} */ (document.getElementById("note"));
      if (note) note.value = "";
    } catch (e) {
      last = outcome(name, e);
    }
  });
  document.getElementById("outcome")?.focus(); // The button has disappeared, so move the keyboard focus to the result.
}

frame(home);
document.querySelector("nav")?.append(who);
addEventListener("hashchange", () => {
  last = undefined;
  complain("undone");
  load();
});
document.addEventListener("visibilitychange", () => document.hidden || renew());
addEventListener("online", renew);
load().then(later);
