/* The escalation path of an incident, as a vertical list of steps. Past steps come from the timeline. Future steps are
 * computed by the node, so that the view promises only pages that the node will send. */
import { icon } from "../lib/icons.js";
import { displayName } from "../lib/names.js";
import { count, element } from "../lib/page.js";
import { limitedPager } from "../lib/paging_text.js";
import { edge } from "../tier.js";
import { timeDistance, when } from "../lib/times.js";
import { badge, person, sentence } from "../lib/ui.js";

/**
 * @typedef {import("./incident.js").Incident} Incident
 * @typedef {import("./incident.js").Entry} Entry
 * @typedef {import("../lib/ui.js").Child} Child
 * @typedef {{user?: string, receiver: string, after_ms: number}} PlannedPage
 * @typedef {{team?: string, policy?: string, round?: number, step: number, at?: string, fallback?: boolean, last_responder?: boolean,
 *   pages: PlannedPage[]}} PlannedStep
 * @typedef {{steps: PlannedStep[], end: {kind: string, why?: string, at?: string}}} Escalation
 * @typedef {{title: string, about: string, at: string, empty?: boolean, results: Map<string, Entry>}} PastStep
 */

const MAX_PAST = 3; // Earlier steps are only counted.
const PAGE_RESULTS = ["paged", "page refused", "not delivered"];

/**
 * @param {"past" | "current" | "next"} phase
 * @param {import("../lib/icons.js").IconName} shape
 * @param {Child[]} title
 * @param {...Child} content
 */
function node(phase, shape, title, ...content) {
  return element("li", { class: phase, ...(phase === "current" ? { "aria-current": "step" } : {}) }, element("span", { class: "marker" }, icon(shape)),
    element("div", {}, element("div", { class: "path-title" }, ...title), ...content));
}

/** @param {...Child} text */
function detail(...text) {
  return element("p", { class: "soft" }, ...text);
}

/** @param {string} text */
function strong(text) {
  return element("strong", {}, text);
}

/**
 * @param {string} heading
 * @param {string} target For example, "ann/sms".
 * @param {Child[]} more
 * @param {string} [kind]
 */
function targetLine(heading, target, more, kind = "") {
  const [user, receiver] = target.split("/");
  return element("p", { class: kind }, heading, strong(user && receiver ? displayName(user) : target), receiver ? ` via ${receiver}` : "", ...more);
}

/** @param {Entry} e */
function resultLine(e) {
  const failed = e.what !== "paged";
  return targetLine(failed ? "Could not reach: " : "Paged: ", e.who || "", [" at ", when(e.at)], failed ? "failed" : "");
}

/**
 * Lists the recipients whose latest page has failed.
 * @param {Incident} i
 * @returns {HTMLElement[]}
 */
export function failedPages(i) {
  const latest = new Map((i.timeline || []).filter(e => PAGE_RESULTS.includes(e.what)).map(e => [e.who, e]));
  return [...latest.values()].filter(e => e.what !== "paged").map(resultLine);
}

/**
 * @param {Entry} e The entry that starts a step. Its text is shown unchanged if it has an unknown form.
 * @returns {PastStep}
 */
function startStep(e) {
  const [, policy, round, step] = /^policy (.*), round (\d+), step (\d+)$/s.exec(e.text || "") || [];
  return { title: step ? `Step ${step}` : "Step", about: step ? policyText(policy, Number(round)) : sentence(e.text || ""), at: e.at, results: new Map() };
}

/**
 * @param {string | undefined} policy
 * @param {number | undefined} round
 */
function policyText(policy, round = 1) {
  return policy ? `Policy: ${policy}${round > 1 ? `, round ${round}` : ""}` : "";
}

/**
 * Groups the results of pages by the step during which they were sent. Pages to added responders are returned separately.
 * @param {Entry[]} timeline
 */
function pastSteps(timeline) {
  /** @type {PastStep[]} */
  const steps = [];
  /** @type {Map<string, Map<string, Entry>>} The results that contain the latest page of each target. */
  const places = new Map();
  /** @type {Map<string, Entry>} */
  const responders = new Map();
  for (const e of timeline) {
    const who = e.who || "", isPage = PAGE_RESULTS.includes(e.what), standby = isPage && /^standby, step (\d+)/.exec(e.text || "");
    const title = standby ? "Standby" : "Pages", about = standby ? `Escalation ${standby[1]} by the site's edges` : "";
    if (e.what === "step") steps.push(startStep(e));
    else if (isPage && (!steps.length || (standby && steps.at(-1)?.about !== about))) steps.push({ title, about, at: e.at, results: new Map() });
    const step = steps.at(-1);
    if (step && e.what === "nobody") step.empty = true;
    if (!step || !isPage) continue;
    // A delivery report can arrive after the next step has started.
    const place = (e.what === "not delivered" && places.get(who)) || (e.text?.startsWith("responder") ? responders : step.results);
    places.set(who, place.set(who, e));
  }
  return { steps, responders };
}

/**
 * Lists the pages that are about to be sent, either for the policy or for added responders.
 * @param {Incident} i
 * @param {boolean} forResponders
 */
function pendingLines(i, forResponders) {
  return (i.pages || []).filter(p => !p.accepted && !p.refused && p.reason.startsWith("responder") === forResponders)
    .map(p => targetLine("Pending: ", p.target, p.due_at ? [" at ", when(p.due_at)] : [" (sending)"]));
}

/** @param {Incident} i */
function isEscalating(i) {
  return !i.suppressed && !i.deferred && (i.state === "triggered" || (i.state === "acknowledged" && !!i.new_alerts));
}

/**
 * @param {Incident} i
 * @param {PastStep[]} steps
 */
function pastNodes(i, steps) {
  const shown = steps.slice(-MAX_PAST), earlier = steps.length - shown.length;
  return [...(earlier ? [node("past", "history", [count(earlier, "earlier step")])] : []), ...shown.map((step, n) => {
    const current = isEscalating(i) && step === steps.at(-1);
    return node(current ? "current" : "past", current ? "bell" : "check", [strong(step.title), ...(current ? [badge("Current", "info")] : []), when(step.at)],
      ...(step.about && step.about !== shown[n - 1]?.about ? [detail(step.about)] : []),
      ...(step.empty ? [element("p", { class: "failed" }, "No one was on call.")] : []),
      ...[...step.results.values()].map(resultLine), ...(current ? pendingLines(i, false) : []));
  })];
}

/**
 * @param {Incident} i
 * @param {Map<string, Entry>} results
 */
function responderNodes(i, results) {
  const all = i.responders || [], waits = i.state !== "resolved" && all.some(r => r.waits);
  if (!all.length) return [];
  return [node(waits ? "current" : "past", "people", [strong("Added responders")],
    ...all.map(r => element("p", {}, r.whom === "user" ? "" : `${r.whom === "team" ? "Team" : "Schedule"} `, strong(r.whom === "user" ? displayName(r.name) : r.name), `, added by ${displayName(r.by)} `,
      ...(i.state === "resolved" ? [] : [r.waits ? badge("Waiting", "warning") : badge("Done", "fine")]))),
    ...[...results.values()].map(resultLine), ...(waits && !i.suppressed ? pendingLines(i, true) : []))];
}

/**
 * Explains why the incident is not escalating, if it is not.
 * @param {Incident} i
 * @returns {HTMLElement[]}
 */
function pauseNodes(i) {
  const next = i.escalation?.steps[0], resumes = next?.at;
  if (i.state === "resolved") return [node("past", "done", [strong("Resolved"), ...(i.resolved_at ? [when(i.resolved_at)] : [])])];
  if (i.suppressed) {
    return [node("current", "muted", [strong(sentence(i.suppressed).slice(0, -1))],
      detail(`${limitedPager(i) ? `${limitedPager(i)} pages no one` : "No one is paged"} while the incident is ${i.suppressed}.${next && !i.acked_by ? " These steps follow if that ends." : ""}`))];
  }
  if (i.snoozed_until) {
    return [node("current", "clock", [strong("Snoozed")],
      element("p", { id: "snoozed" }, `Snoozed${i.snoozed_by ? ` by ${i.snoozed_by}` : ""} until `, when(i.snoozed_until), ", or until the incident resolves."))];
  }
  if (i.state === "acknowledged" && !i.new_alerts) {
    return [node("current", "eye", [strong("Acknowledged")], element("p", {}, person(i.acked_by || "")),
      detail(resumes ? "Escalation starts again when the acknowledgement times out."
        : `Escalation is paused.${next && !edge ? " These steps follow only if someone escalates." : ""}`))];
  }
  return i.deferred ? [node("current", "calendar", [strong("Waiting for support hours")], detail("The policy pages no one until they begin."))] : [];
}

/** @param {Incident} i */
function unreachableNodes({ unreachable }) {
  return unreachable?.may_page ? [node("past", "warning", [strong(`No contact with ${unreachable.sites.join(", ")}`)],
    detail("Pages from the edges appear here only after they reconnect."))] : [];
}

/** @param {PlannedPage[]} pages */
function recipientLines(pages) {
  if (!pages.length) return [element("p", { class: "failed" }, "No one is on call for this step.")];
  return [...new Set(pages.map(p => p.user || ""))].flatMap(user => {
    const own = pages.filter(p => (p.user || "") === user);
    if (!user) return own.map(p => element("p", {}, icon("send"), ` ${p.receiver}`));
    const methods = own.map(p => `${p.receiver}${p.after_ms ? ` after ${p.after_ms % 60e3 ? `${p.after_ms / 1e3} s` : `${p.after_ms / 60e3} min`}` : ""}`);
    return [element("p", {}, person(user), " ", element("small", {}, methods.join(", ")))];
  });
}

/** @param {string | undefined} at */
function dueIn(at) {
  return at ? [element("span", { class: "soft" }, `in ${timeDistance(at)}`), when(at)] : [];
}

/** @param {PlannedStep} step */
function roundText(step) {
  return step.fallback ? `Fallback to team ${step.team}` : step.last_responder ? "New alerts" : policyText(step.policy, step.round);
}

/**
 * Renders the future steps. Consecutive steps that only repeat earlier ones are combined.
 * @param {PlannedStep[]} steps
 */
function nextNodes(steps) {
  const seen = new Set();
  /** @type {{first: PlannedStep, repeated: PlannedStep[]}[]} */
  const groups = [];
  for (const step of steps) {
    const key = JSON.stringify([step.team, step.step, step.last_responder, step.pages]), last = groups.at(-1);
    if (seen.has(key) && last?.repeated.length) last.repeated.push(step);
    else groups.push({ first: step, repeated: seen.has(key) ? [step] : [] });
    seen.add(key);
  }
  return groups.map(({ first: step, repeated }, n) => {
    if (repeated.length > 1) {
      const names = new Set(repeated.flatMap(s => s.pages.map(p => p.user ? displayName(p.user) : p.receiver)));
      return node("next", "history", [strong("Repeat"), ...dueIn(step.at)], detail(`${count(repeated.length, "more step")} for ${[...names].join(", ") || "no one"}`));
    }
    const before = groups[n - 1]?.first, about = before && roundText(before) === roundText(step) ? "" : roundText(step);
    return node("next", step.fallback ? "up" : "bell", [strong(step.last_responder ? "Last responder" : `${edge ? "Standby step" : "Step"} ${step.step}`), ...dueIn(step.at)],
      ...(about ? [detail(about)] : []), ...recipientLines(step.pages));
  });
}

/** @param {Escalation["end"]} end */
function endNode({ kind, why, at }) {
  const reason = why ? [detail(sentence(why))] : [];
  if (kind === "repeats") return node("next", "history", [strong("Repeats until acknowledged")]);
  if (kind === "ended") return node("next", "cross", [strong("No further steps")], ...reason);
  if (kind === "paused") return node("next", "clock", [strong("Waiting for the site")], ...reason);
  if (kind === "support_hours_begin") return node("next", "calendar", [strong("Support hours begin"), ...dueIn(at)], detail("Escalation starts again at step 1."));
  if (kind === "support_hours_end") return node("next", "calendar", [strong("Support hours end"), ...dueIn(at)], detail("Later steps follow the rule for times outside support hours."));
  return node("next", "plus", ["More steps follow"]);
}

/**
 * @param {Incident} i
 * @returns {HTMLElement}
 */
export function escalationPath(i) {
  const { steps, responders } = pastSteps(i.timeline || []);
  // Omit the steps that follow only on request if no one can request them.
  const onRequestOnly = !!i.acked_by && !i.escalation?.steps[0]?.at, future = onRequestOnly && (edge || i.suppressed) ? undefined : i.escalation;
  return element("ol", { class: "path", id: "path" }, ...pastNodes(i, steps), ...responderNodes(i, responders), ...unreachableNodes(i), ...pauseNodes(i),
    ...(future ? [...nextNodes(future.steps), endNode(future.end)] : []));
}
