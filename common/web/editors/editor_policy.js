/* The form for a team's escalation policy. */
import { addMenu, checkbox, durationField, iconButton, input, itemButtons, userText } from "./editor_fields.js";
import { element } from "../lib/page.js";
import { button, field, select } from "../lib/ui.js";

/**
 * @typedef {import("./editor.js").Events} Events
 * @typedef {import("../teams/team.js").Team} Team
 * @typedef {{notify?: Record<string, string | null>[], delay?: string, wait?: unknown}} Step
 * @typedef {{steps: Step[], repeat?: number, ack_timeout?: string | number, on_exhausted?: string, trial?: boolean}} Policy
 */

const UNITS = { s: "seconds", m: "minutes", h: "hours", d: "days" };

/**
 * @param {Record<string, string | null>} target
 * @param {Team} t
 */
function targetText({ role, schedule, user, receiver, team }, t) {
  const holder = t.roles.find(r => r.role === role);
  if (role) return `Role ${role} (${holder?.schedule ?? holder?.receiver ?? holder?.users?.join(", ")})`;
  if (schedule) return `Schedule ${schedule}`;
  if (user) return userText(String(user));
  if (team === "members") return "All team members";
  return receiver ? `Receiver ${receiver}` : `Parent team (${t.parent})`;
}

/**
 * @param {Step} step
 * @param {string} id
 * @param {Team} t
 * @param {import("./editor.js").Choices} choices
 * @param {Events} on
 */
function recipientFields(step, id, t, choices, on) {
  const targets = step.notify ?? [];
  /** @type {(kind: string, names: string[]) => [string, string][]} */
  const options = (kind, names) => names.filter(name => !targets.some(target => target[kind] === name))
    .map(name => [`${kind}=${name}`, targetText({ [kind]: name }, t)]);
  const groups = { Roles: options("role", choices.roles), Teams: options("team", t.parent ? ["members", "parent"] : ["members"]), Schedules: options("schedule", choices.schedules),
    People: options("user", choices.users), Receivers: options("receiver", choices.receivers) };
  /** @param {string} choice */
  const add = choice => {
    const at = choice.indexOf("=");
    step.notify = [...targets, { [choice.slice(0, at)]: choice.slice(at + 1) }];
    delete step.wait;
  };
  return [
    step.notify ? "" : element("p", { class: "soft" }, "This step only waits, and pages no one."),
    element("ul", { class: "plain" }, ...targets.map((target, n) => element("li", { class: "editor-row" }, element("bdi", {}, targetText(target, t)),
      iconButton(`${id}-target-${n}-remove`, `Remove ${targetText(target, t)}`, "cross", () => {
        targets.splice(n, 1);
        on.redraw(`${id}-add`);
      })))),
    addMenu(`${id}-add`, "Add a recipient", groups, add, on),
  ];
}

/**
 * @param {Policy} policy
 * @param {Team} t
 * @param {Events} on
 */
function endFields(policy, t, on) {
  const end = select("on-exhausted", [["root", t.parent ? "Page the root team" : "Keep repeating"], ["stop", "Stop escalating"]], policy.on_exhausted);
  end.addEventListener("change", () => {
    policy.on_exhausted = end.value;
    on.changed();
  });
  return element("section", { class: "editor-card" }, element("h2", {}, "After the last step"),
    element("div", { class: "fields" },
      field("Times to repeat", input("repeat", { type: "number", min: "0", value: String(policy.repeat ?? 0) }, text => { policy.repeat = Number(text); }, on)),
      field("Then", end)),
    durationField("ack-timeout", "An acknowledgement expires after (0 means never)", String(policy.ack_timeout || "0h"), UNITS,
      text => { policy.ack_timeout = text; }, on));
}

/**
 * @param {Team} t
 * @param {import("./editor.js").Setting} setting
 * @param {Events} on
 * @returns {import("./editor.js").Form}
 */
export function policyForm(t, { value, choices }, on) {
  /** @type {Policy} */
  const policy = value, { steps } = policy;
  /** @type {(step: Step, n: number) => HTMLElement} */
  const card = (step, n) => element("section", { class: "editor-card", role: "group", "aria-label": `Step ${n + 1}` },
    element("div", { class: "editor-row" }, element("h2", {}, `Step ${n + 1}`), ...(steps.length > 1 ? itemButtons("step", `step ${n + 1}`, steps, n, on) : [])),
    ...recipientFields(step, `step-${n}`, t, choices, on),
    durationField(`step-${n}-delay`, "If no one acknowledges, continue after", step.delay ?? "5m", UNITS, text => { step.delay = text; }, on));
  const addStep = () => on.redraw(`step-${steps.push({ notify: [] }) - 1}-add`);
  return {
    fields: () => [element("p", { class: "soft" }, "The change applies to this team, and to subteams that have no policy of their own. It also applies to open incidents."),
      "trial" in policy ? checkbox("trial", "Mark as a trial (recipients are still paged)", Boolean(policy.trial), checked => { policy.trial = checked; }, on) : "",
      ...steps.map(card), button("Add step", addStep, { shape: "plus", attributes: { id: "step-add" } }), endFields(policy, t, on)],
    request: () => ({ value: policy }),
    missing() {
      const empty = steps.findIndex(step => step.notify?.length === 0);
      return empty < 0 ? "" : `Add a recipient to step ${empty + 1}, or remove the step.`;
    },
  };
}
