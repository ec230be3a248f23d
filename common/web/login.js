/* Shows the logged-in user and handles logout. */
import { callApi, element } from "./page.js";

/** @typedef {{user: string, by: string, logout_url: string}} Login */

const ANONYMOUS = { user: "", by: "", logout_url: "" };
const LOGOUT_HINTS = /** @type {Record<string, string>} */ ({
  certificate: "Your browser's certificate says who you are. To log out, close all windows of the browser: it asks for a certificate again when you come back.",
  proxy: "The proxy in front of this page has logged you in: log out there.",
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
  if (!over) throw new Error("Your browser keeps the password. To log out, close all of its windows.");
}

/**
 * @param {() => void} over
 * @param {(e: unknown) => void} onError
 */
async function logOut(over, onError) {
  try {
    if (current.by === "proxy" && current.logout_url) {
      location.assign(current.logout_url);
    } else {
      if (current.by !== "password") throw new Error(LOGOUT_HINTS[current.by]);
      await dropCredentials();
      tabs.postMessage("over");
      over();
    }
  } catch (e) {
    onError(e);
  }
}

/**
 * Shows the logged-in user. Older nodes do not report one.
 * @param {HTMLElement} place
 * @param {() => void} over Called when the user logs out, in this tab or another.
 * @param {(e: unknown) => void} onError
 */
export async function show(place, over, onError) {
  current = { ...ANONYMOUS, ...await callApi("api/tocsin/v1/login").catch(() => ANONYMOUS) };
  tabs.onmessage = over;
  const button = element("button", { type: "button", id: "logout" }, "Log out");
  button.addEventListener("click", () => logOut(over, onError));
  place.replaceChildren(...(current.user ? [element("span", {}, current.user), button] : []));
}
