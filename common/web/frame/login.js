/* Shows the logged-in user and handles logout. */
import { ApiError, callApi, element } from "../lib/page.js";
import { person } from "../lib/ui.js";

/**
 * @typedef {{role: string, team?: string}} Role A role applies to its team and the teams below it. Edges have no teams.
 * @typedef {{user: string, by: string, logout_url: string, roles?: Role[]}} Login
 */

const ANONYMOUS = { user: "", by: "", logout_url: "" };
const LOGOUT_HINTS = /** @type {Record<string, string>} */ ({
  certificate: "You are logged in with a client certificate. To log out, close all browser windows.",
  proxy: "You are logged in through an authentication proxy. To log out, end your session with the proxy.",
});

// Notifies other tabs of a logout, because they share the login.
const tabs = new BroadcastChannel(`tocsin ${location.pathname}`);

/** @type {Login} */
let current = ANONYMOUS;

/**
 * Returns the name of the logged-in user, or "" if there is none.
 * @returns {string}
 */
export function currentUser() {
  return current.user;
}

/**
 * Returns the roles of the logged-in user. Returns undefined if the node has no roles or the user is not known yet.
 * @returns {Role[] | undefined}
 */
export function roles() {
  return current.roles;
}

/** Forgets the user after a logout or the end of a session. */
export function forget() {
  current = ANONYMOUS;
}

/**
 * Returns true if an authenticating proxy handles the login.
 * @returns {boolean}
 */
export function byProxy() {
  return current.by === "proxy";
}

/**
 * Replaces the browser's cached credentials with a user that has no permissions. Otherwise the browser would keep the
 * password until it is closed.
 */
async function dropCredentials() {
  await new Promise(resolve => {
    const request = new XMLHttpRequest();
    request.open("POST", new URL("api/tocsin/v1/logout", location.origin + location.pathname), true, "logged-out", "logged-out");
    request.addEventListener("loadend", resolve);
    request.send();
  });
  const { over } = await callApi("api/tocsin/v1/logout?check", {});
  if (!over) throw new Error("Your browser has cached your password. To log out, close all browser windows.");
}

/** Ends the session on the node. A session that has already ended is not an error. */
async function endSession() {
  await callApi("api/tocsin/v1/session", undefined, "DELETE").catch(e => {
    if (!(e instanceof ApiError && e.status === 401)) throw e;
  });
}

/**
 * @param {() => void} onLogout
 * @param {(e: unknown) => void} onError
 */
async function logOut(onLogout, onError) {
  try {
    if (current.by === "proxy" && current.logout_url) {
      location.assign(current.logout_url);
    } else {
      if (LOGOUT_HINTS[current.by]) throw new Error(LOGOUT_HINTS[current.by]);
      await (current.by === "password" ? dropCredentials() : endSession());
      tabs.postMessage("over");
      onLogout();
    }
  } catch (e) {
    onError(e);
  }
}

/**
 * Shows the logged-in user.
 * @param {HTMLElement} place
 * @param {() => void} onLogout Called when the user logs out, in this tab or another.
 * @param {(e: unknown) => void} onError
 * @returns {Promise<unknown>} The error, if the user could not be loaded.
 */
export async function show(place, onLogout, onError) {
  let error;
  current = { ...ANONYMOUS, ...await callApi("api/tocsin/v1/login").catch(e => { error = e; }) };
  tabs.onmessage = onLogout;
  const button = element("button", { type: "button", id: "logout" }, "Log out");
  button.addEventListener("click", () => logOut(onLogout, onError));
  place.replaceChildren(...(current.user ? [person(current.user), button] : []));
  return error;
}
