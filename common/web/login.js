/* Shows the logged-in user and handles logout. */
import { callApi, element } from "./page.js";

/** @typedef {{user: string, by: string, logout_url: string}} Login */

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

/**
 * @param {() => void} onLogout
 * @param {(e: unknown) => void} onError
 */
async function logOut(onLogout, onError) {
  try {
    if (current.by === "proxy" && current.logout_url) {
      location.assign(current.logout_url);
    } else {
      if (current.by !== "password") throw new Error(LOGOUT_HINTS[current.by]);
      await dropCredentials();
      tabs.postMessage("over");
      onLogout();
    }
  } catch (e) {
    onError(e);
  }
}

/**
 * Shows the logged-in user. Older nodes do not report one.
 * @param {HTMLElement} place
 * @param {() => void} onLogout Called when the user logs out, in this tab or another.
 * @param {(e: unknown) => void} onError
 */
export async function show(place, onLogout, onError) {
  current = { ...ANONYMOUS, ...await callApi("api/tocsin/v1/login").catch(() => ANONYMOUS) };
  tabs.onmessage = onLogout;
  const button = element("button", { type: "button", id: "logout" }, "Log out");
  button.addEventListener("click", () => logOut(onLogout, onError));
  place.replaceChildren(...(current.user ? [element("span", {}, current.user), button] : []));
}
