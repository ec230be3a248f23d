/* Shows the steps of an escalation policy, with the people who would be paged now. */
import { element } from "../lib/page.js";
import { duration, targetLine } from "../lib/paging_text.js";

/**
 * @typedef {{delay_ms: number, targets: import("../lib/paging_text.js").Target[]}} Step
 * @typedef {{name: string, repeat: number, ack_timeout_ms: number, on_exhausted: string, steps: Step[]}} Policy
 */

/**
 * @param {Policy} policy
 * @param {string} team
 */
export function policySteps({ steps }, team) {
  /** @param {number} n */
  const start = n => steps.slice(0, n).reduce((sum, step) => sum + step.delay_ms, 0);
  return element("ol", { class: "policy-steps" }, ...steps.map((step, n) => element("li", {},
    element("strong", {}, n ? `After ${duration(start(n))}` : "Immediately"), ...step.targets.map(target => targetLine(target, team)),
    step.targets.length ? "" : element("div", { class: "soft" }, "This step pages no one."))));
}
