/* The dialog that creates a manual incident. */
import { callApi, element } from "../lib/page.js";
import { dialog, field, select } from "../lib/ui.js";

const RECIPIENT_GROUPS = { team: "Teams", schedule: "Schedules", user: "Users" };

/**
 * @param {HTMLSelectElement} recipient
 * @param {Record<string, string[]>} targets
 * @param {string} team
 */
function fillRecipients(recipient, targets, team) {
  recipient.replaceChildren(element("option", { value: "" }, "Select a team, schedule or user"),
    ...Object.entries(RECIPIENT_GROUPS).map(([kind, label]) => element("optgroup", { label }, ...(targets[`${kind}s`] || []).sort().map(name =>
      element("option", { value: `${kind}:${name}`, ...(kind === "team" && name === team ? { selected: "" } : {}) }, name)))));
}

/** @param {string} [team] The initial recipient. */
export function createIncidentDialog(team = "") {
  const title = /** @type {HTMLInputElement} */ (element("input", { id: "new-title", required: "", maxlength: "200", autocomplete: "off" }));
  const description = /** @type {HTMLTextAreaElement} */ (element("textarea", { id: "new-description", rows: "3", maxlength: "1000" }));
  const recipient = select("new-recipient", [["", "Loading…"]]), errors = element("div", { role: "alert" });
  const severity = select("new-severity", [["critical", "Critical"], ["error", "Error"], ["warning", "Warning"], ["info", "Info"]]);
  // If a response is lost and the user submits again, the key prevents a second incident.
  const key = crypto.getRandomValues(new Uint32Array(4)).join("-");
  recipient.required = true;
  dialog("New incident", [
    field("Title", title),
    field("Who to page", recipient, "A team is paged according to its escalation policy."), errors,
    field("Severity", severity),
    field("Description (optional)", description),
  ], { text: "Create incident", run: async () => {
    const [kind = "", ...name] = recipient.value.split(":");
    const { id } = await callApi("api/v1/incidents",
      { title: title.value, description: description.value, severity: severity.value, [kind]: name.join(":"), idempotency_key: key });
    location.hash = `#/incidents/${encodeURIComponent(id)}`;
  } });
  callApi("api/v1/targets").then(targets => fillRecipients(recipient, targets, team),
    e => errors.append(element("p", { class: "wrong" }, `Failed to load the recipients: ${e.message}`)));
}
