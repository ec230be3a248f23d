/* The table of views. It maps the first part of the URL fragment to the function that renders the view. */
import { alerts } from "./alerts/alerts.js";
import { audit } from "./audit/audit.js";
import { digest } from "./incidents/digest.js";
import { history } from "./history/history.js";
import { homeView } from "./home/home.js";
import { home, incident } from "./incidents/incident.js";
import { incidents } from "./incidents/incidents.js";
import { element } from "./lib/page.js";
import { people, personView } from "./people/people.js";
import { profileView } from "./people/profile.js";
import { postmortem } from "./history/postmortem.js";
import { reports } from "./reports/reports.js";
import { schedule } from "./schedules/schedule.js";
import { schedules } from "./schedules/schedules.js";
import { silenceForm } from "./silences/silence_form.js";
import { silence, silences } from "./silences/silences.js";
import { sites } from "./status/sites.js";
import { status } from "./status/status.js";
import { team } from "./teams/team.js";
import { teams } from "./teams/teams.js";
import { edge } from "./tier.js";
import { emptyState, heading } from "./lib/ui.js";

/** @typedef {import("./frame/links.js").Address} Address */
/**
 * @typedef {object} Actions
 * @property {(work: () => Promise<unknown>) => Promise<void>} run Performs a user action and reloads the view.
 */
/**
 * @typedef {object} Route
 * @property {string} name
 * @property {(address: Address, actions: Actions) => Promise<Node[]>} render
 * @property {(address: Address) => unknown} [when] A further condition on the address.
 * @property {"edge" | "global"} [tier] The only tier that has the view. By default, both have it.
 * @property {boolean} [refreshes] False for forms, and for views that make the node run a search. The default is true.
 */

/** @type {Route[]} The first route that matches is used. The empty name is the default view. */
const ROUTES = [
  { name: "", tier: "edge", render: a => alerts(a.asked) },
  { name: "", tier: "global", render: (_, { run }) => homeView(run) },

  { name: "alerts", render: a => alerts(a.asked) },

  { name: "audit", refreshes: false, render: a => audit(a.asked) },

  { name: "digests", render: (a, { run }) => digest(a.id, run) },

  { name: "history", refreshes: false, render: a => history(a.asked) },

  { name: "home", tier: "global", render: (_, { run }) => homeView(run) },

  { name: "incidents", when: a => !a.id, render: (a, { run }) => incidents(a.asked, run) },

  { name: "incidents", render: (a, { run }) => incident(a.id, run) },

  { name: "people", tier: "global", render: a => a.id ? personView(a.id) : people(a.asked) },

  { name: "profile", tier: "global", render: a => profileView(a.id) },

  { name: "postmortem", tier: "global", refreshes: false, render: a => postmortem(a.asked) },

  { name: "reports", tier: "global", refreshes: false, render: a => reports(a.asked) },

  { name: "schedules", tier: "global", render: a => a.id ? schedule(a.id, a.asked) : schedules(a.asked) },

  { name: "silences", when: a => a.id === "new" || a.more === "edit", refreshes: false, render: (a, { run }) => silenceForm(a.asked, a.id === "new" ? "" : a.id, run) },
  { name: "silences", render: (a, { run }) => a.id ? silence(a.id, run) : silences(a.asked, run) },

  { name: "sites", tier: "global", render: a => sites(a.id) },

  { name: "status", render: () => status() },

  { name: "teams", tier: "global", render: (a, { run }) => a.id ? team(a.id, a.asked, run) : teams(a.asked) },
];

/**
 * Explains that this node does not have the view.
 * @param {Address} address
 * @returns {Promise<Node[]>}
 */
async function notFound(address) {
  const otherTier = ROUTES.some(route => route.name === address.name && route.tier === (edge ? "global" : "edge"));
  document.title = "View not found";
  return [heading("View not found"), emptyState("search",
    otherTier ? `This view is only available at ${edge ? "a global node" : "an edge"}.` : "There is no view at this address.",
    element("p", {}, otherTier ? "Open the same link at one of those nodes." : "Check that the link is complete."),
    element("a", { class: "button", href: `${home}#/` }, "Start over"))];
}

/**
 * @param {Address} address
 * @returns {Route}
 */
export function findRoute(address) {
  const tier = edge ? "edge" : "global";
  return ROUTES.find(route => route.name === address.name && (route.tier || tier) === tier && (!route.when || route.when(address)))
    || { name: address.name, render: notFound };
}
