/* The parts that the forms for people, members and passwords share. */
import { copyField } from "../lib/copy_field.js";
import { namedUsers } from "../lib/names.js";
import { callApi, element, timeDistance } from "../lib/page.js";
import { matchingPeople } from "../lib/people_search.js";
import { banner, button, field } from "../lib/ui.js";

/** @type {(id: string, attributes?: Record<string, string>) => HTMLInputElement} */
export const input = (id, attributes = {}) => /** @type {HTMLInputElement} */ (element("input", { id, autocomplete: "off", ...attributes }));
/** @type {(name: string) => string} */
export const userPath = name => `api/v1/users/${encodeURIComponent(name)}`;
export const NAME_INPUT = { autocapitalize: "none", spellcheck: "false" };

/**
 * @param {string} text
 * @param {string} id
 * @param {() => unknown} open
 * @param {string} [kind] The button's class.
 */
export function dialogButton(text, id, open, kind = "") {
  return button(text, open, { attributes: { id, class: kind, "aria-haspopup": "dialog" } });
}

/**
 * Returns a warning if a change has not reached all global nodes.
 * @param {{missing_nodes?: string[]}} response
 */
export function missingNodes({ missing_nodes: nodes = [] }) {
  return nodes.length ? [banner("warning", `The change is saved, but these global nodes are unreachable and do not apply it yet: ${nodes.join(", ")}.`)] : [];
}

/**
 * @param {string} label
 * @param {string} name
 * @param {{url: string, expires_at: string}} link
 */
export function passwordLinkField(label, name, { url, expires_at: expiry }) {
  return copyField(label, "password-link", url, `Send this link only to ${name}, because it sets their password. It expires in ${timeDistance(expiry)}.`);
}

/**
 * Creates a field for a username, with suggestions that are loaded in the background.
 * @param {HTMLInputElement} user
 * @param {string} label
 * @param {{search: string, except: string[], hint: string}} options The users who match `search` are suggested first.
 */
export function userField(user, label, { search, except, hint }) {
  const box = element("div", {}, field(label, user, hint));
  /** @param {{users: import("./people.js").Person[]}} response */
  const suggest = ({ users }) => {
    const unfit = new Set([...except, ...users.filter(p => p.locked || p.unconfirmed).map(p => p.name)]);
    box.append(matchingPeople(user, [...new Set([...users.map(p => p.name), ...namedUsers()])].filter(name => !unfit.has(name)), name => {
      user.value = name;
      user.dispatchEvent(new Event("input"));
      user.focus();
    }));
  };
  callApi(`api/v1/users?${new URLSearchParams({ search })}`).then(suggest, () => suggest({ users: [] }));
  return box;
}
