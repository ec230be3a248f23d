# Words that readers search for, by document or section. hooks.py adds them to the search index, together with the words of the headings.
# A keyword outranks any match in the text, so list only words that describe the topic. Word order does not matter.
# The search does not reduce words to their stems, so list each form that readers are likely to type.

demo.md: quickstart, playground, sandbox, evaluate locally, laptop, trying, play
get-started.md: tutorial, quickstart, quick, beginner, first page, getting, start, begin, hello world
comparison.md: compare, versus, vs, alternative, features, PagerDuty, GoAlert, OneUptime, compared, different, instead, better, Opsgenie
comparison.md#when-not-to-use-tocsin: unsupported, support, mobile app, public status page, Terraform, LDAP, SAML, SCIM

concepts/tiers.md: architecture, overview, components, design, difference, node, datacenter, works, edge, overall
concepts/incidents.md:
  difference, lifecycle, triggered, reopen, deduplicate, dedup, correlation, alert, incident, state, grouping, acknowledged, resolved,
  auto-resolve
concepts/incidents.md#the-states-of-an-incident: reopens, reopened, keeps, coming, comes, back, returns, resolved
concepts/teams.md: owning, routing, labels, hierarchy, parent, root, unowned, unmatched, team, owns, route, routed, responsible, belongs
concepts/escalation.md: nobody answers, unanswered, missed, retry, resolved, paging, works, follow-up
concepts/failover.md:
  network partition, split brain, datacenter, disconnected, isolated, offline, WAN, link, connection, lost, down, global, goes, loses,
  connectivity, cut, site, DC, outage, reach, happens, failovers
concepts/glossary.md: terms, terminology, definition, meaning, vocabulary, term, define, spool, roster, hub

on-call/first-shift.md: new, on-call, checklist, onboarding, first time, ready, shifts
on-call/first-shift.md#let-pages-through-do-not-disturb:
  DND, phone, ring, silent, iPhone, Android, bypass, focus, wake, sleep, loud, ringing, woken, slept, hear, sound, night, mode, calls
on-call/first-shift.md#send-a-test-page: myself, notification, phone, check, verify, testing, pager, works, reach, reaches
on-call/first-shift.md#set-up-tocsinctl-on-your-laptop: CLI, command line, login, terminal, shell, log
on-call/first-shift.md#use-the-web-interface: UI, keyboard shortcuts
on-call/respond.md: got paged, alert, incident, responding, handle, pages, paging, incidents, alerts
on-call/respond.md#acknowledge-a-page-from-your-phone:
  ack, acknowledgement, reply, SMS, stop escalation, acknowledging, acking, alert, text, claim, escalating
on-call/respond.md#snooze-an-incident: postpone, later, morning, hours, snoozing, alert, page, tomorrow, remind
on-call/respond.md#get-help-or-hand-over-an-incident:
  escalate, reassign, assign, transfer, delegate, another team, else, add responder, colleague, unacknowledge, unack, note, comment, wrong,
  different, person, pull, bring, involve, responders, pass, undo
on-call/respond.md#resolve-an-incident:
  close, clear, dismiss, closing, resolving, resolved, mark, fixed, force, manually, stuck, still open
on-call/respond.md#page-someone-without-an-alert:
  manual, manually, create, trigger, declare, open, raise, another team, person, colleague, directly, wake
on-call/digests.md:
  flood, hundreds, dozens, lots, batch, bundled, combined, flooded, flooding, overwhelmed, alerts, storms, digests, summary, texts, phone,
  buzzing, nonstop, throttle
on-call/digests.md#acknowledge-many-incidents-at-once: bulk, mass, ack, multiple, everything
on-call/outages.md: major, big, multiple, coordinate, commander, outages, widespread, several, affecting
on-call/outages.md#attach-incidents-to-their-cause: merge, link, combine, related, root, parent, merging, same, duplicate, group
on-call/outages.md#send-an-update: status, stakeholders, broadcast, inform
on-call/postmortems.md:
  post mortem, incident review, retrospective, retro, RCA, analysis, happened, export, write, postmortems, outage, report, history, log,
  events
on-call/silences.md:
  mute, suppress, pause, stop, disable, quiet, temporarily, notifications, host, server, create, silence, silencing, muting, muted, snooze,
  ignore, alert, alerts, paging, pages, turn, hour, hours
on-call/silences.md#schedule-a-maintenance-window:
  planned, downtime, recurring, weekly, deploy, patching, reboot, blackout, scheduled, repeat, repeating, every, nightly, deployment, work,
  mode, future, advance
on-call/silences.md#extend-or-end-a-silence: expire, unmute, unsilence, remove, delete, cancel, early, longer, list, active
on-call/shifts.md: on-call, oncall, schedule, shift, call
on-call/shifts.md#see-who-is-on-call: now, current, today, tonight, next, upcoming, right, currently, week, view, show, duty
on-call/shifts.md#hand-over-your-shifts-for-a-vacation-or-holiday:
  away, sick, ill, leave, PTO, time, day, office, OOO, unavailable, holidays, absence, absent, days, going, week
on-call/shifts.md#cover-a-shift-with-an-override:
  substitute, take, replace, temporary, colleague, covering, overrides, takes, teammate, coworker, tomorrow, tonight, weekend
on-call/shifts.md#swap-a-shift: trade, exchange, switch, swapping, colleague, teammate, coworker
on-call/shifts.md#add-your-shifts-to-a-calendar: iCal, ICS, Google, Outlook, subscribe, sync, feed, export
on-call/explain.md: explain, debug, alert, fired, firing, page, paged, reason, trace, woken, wrong person, team
on-call/explain.md#why-was-i-not-paged:
  didn't, wasn't, never, nobody, get, receive, missed, missing, notification, didnt, isn't, doesn't, received, notified, paging, silenced,
  suppressed
on-call/explain.md#why-did-a-page-arrive-twice-or-late:
  duplicate, double, delayed, slow, latency, duplicates, same, two, pages, paged, notifications, delay
on-call/profile.md: personal, account, settings, update, contact, mobile, cell, email address, time zone, timezone, new, details, info
on-call/profile.md#change-your-notification-rules: preferences, method, notified, pages, paged, contacted, call, SMS, text, instead, prefer
on-call/profile.md#change-or-reset-a-forgotten-password: forgot

team-leads/teams.md: create, new, onboard, members, owner, ownership, service, label, teams, creating, set, setup, routing, assign
team-leads/teams.md#choose-how-a-user-is-paged: notification rules, contact methods, order
team-leads/team-files.md:
  self-service, delegate, configuration, config, YAML, separate, repository, GitOps, code, teams, files, split, per-team, Git, repo,
  CODEOWNERS
team-leads/schedules.md:
  oncall, rota, shift, set, setup, handoff, time zone, timezone, daylight saving, DST, schedules, rotations, creating, build, define,
  shifts, daily, primary, secondary, round robin
team-leads/schedules.md#cover-nights-weekends-or-public-holidays-with-another-layer:
  follow the sun, regions, restrictions, weekdays, night, weekend, layers, hours, split
team-leads/schedules.md#find-gaps-in-coverage: nobody, uncovered, gap, holes, empty
team-leads/schedules.md#send-shift-reminders: remind, handover, announce, starts, reminder, notify, notification
team-leads/escalation-policies.md:
  escalate, chain, levels, steps, primary, secondary, backup, manager, next person, nobody answers, responds, unacknowledged, ack, timeout,
  minutes, delay, repeat, whole team, policies, create, set, automatically, escalates, answer, respond, acks, acknowledges, doesn't, lead,
  second, page
team-leads/noise.md: noisy, fatigue, fewer, spam, flapping, alerts, less, false positives, unimportant, page
team-leads/noise.md#group-alerts-into-incidents:
  deduplicate, dedup, duplicate, merge, combine, aggregate, similar, grouping, deduplication, label, cluster, service, key, single,
  incident, same, separate, split, per host, each instance, unrelated, lumped, together
team-leads/noise.md#keep-minor-alerts-from-waking-people-at-night:
  low urgency, priority, severity, business, working, office, support, quiet hours, daytime, morning, overnight, weekend, defer, don't wake,
  woken, warnings, non-urgent, non-critical, urgent, outside, page
team-leads/noise.md#inhibit-alerts-across-sites:
  inhibition, suppress, dependent, dependency, downstream, symptoms, suppression, rules, child, parent, upstream
team-leads/editors.md: editor, web interface, UI, GUI, modify, reorder, order, on-call, rotation, policy, schedule, change, without YAML
team-leads/simulate.md:
  dry run, simulation, plan, diff, impact, try, config, escalation policy, routing, gets, page, changes, verify, check, testing, rules,
  change, effect, wrong person
team-leads/reports.md:
  analytics, statistics, stats, insights, MTTA, MTTR, mean time, acknowledge, response, noisiest, top, load, workload, burnout, woken,
  count, weekly, monthly, metrics, KPI, average, times, often, frequent, fire, alerts, incidents, pages, paged, per person, team, month,
  night, noisy
team-leads/reports.md#export-on-call-hours-to-a-spreadsheet: CSV, Excel, pay, payroll, compensation, overtime
team-leads/phone.md:
  text message, voice, notifications, modem, GSM, Kannel, texts, messages, calling, setup, configure, send, paging, alerts
team-leads/phone.md#troubleshoot-sms-and-calls: arriving, delivered, failing
team-leads/email.md: SMTP, mail server, notifications, Office, O365, Exchange, Outlook, Gmail, OAuth, OAuth2, emails, configure, M365
team-leads/buttons.md:
  chat, channel, push notifications, mobile app, bot, integration, acknowledge, ack, send, button, notification, notify, post, alerts,
  pages, set, setup, connect
team-leads/services.md: Splunk, forward, keep using, existing, alongside, integration, send, paging, pages, alerts, incidents, sync
team-leads/heartbeats.md:
  deadman, deadmans, snitch, watchdog, healthchecks, ping, check-in, scheduled task, batch, nightly, cronjob, dies, heartbeats, monitoring,
  detect, jobs, backup, script, doesn't run, missed, fails, stopped, silent, dead
team-leads/heartbeats.md#get-paged-when-prometheus-stops: down, sending, pipeline
team-leads/email-alerts.md:
  inbound, incoming, mail, integration, network devices, appliance, UPS, router, Postfix, MIB, alert, create, turn, convert, ingest, legacy,
  printer
team-leads/own-edges.md: separate, dedicated, tenant, multi-tenancy, isolation

operate/install.md:
  installation, download, deb, apt, Ubuntu, RHEL, Linux, binary, tarball, systemd, uninstall, standalone, installing, package, server,
  platforms, OS
operate/install.md#hardware-requirements: memory, RAM, CPU, disk, sizing, size, capacity, resources, system, scale, big, large, need, specs
operate/install.md#build-container-images: Docker, Podman, OCI
operate/setup.md:
  setup, production, deployment, Ansible, playbook, migrate, migration, cutover, parallel, shadow, set, replacing, switching, migrating,
  step, existing, alertmanager.yml
operate/setup.md#open-the-ports: firewall, network, port, rules, needed
operate/setup.md#connect-prometheus: point, configure, send, alerts
operate/setup-manual.md: setup, manual, manually, without Ansible, Puppet, Chef, gossip, peers
operate/kubernetes.md: k8s, chart, values, deploy, StatefulSet, ingress, running, installation, deployment
operate/prometheus-operator.md: Prometheus Operator, CRD, Kubernetes, k8s
operate/configuration.md: config, reload, restart, apply, YAML, location, changes, validation, SIGHUP
operate/configuration.md#check-files-in-ci: validate, lint, syntax, verify
operate/configuration.md#choose-which-alerts-page: severity, critical, warning, forward
operate/configuration.md#test-your-routes: route, routing, tree, unit
operate/hubs.md: central, centralized, single, shared, multiple, cluster, many
operate/central-sre.md:
  single pane of glass, overview, dashboard, see, every, warnings, NOC, central SRE, karma, sites, across, global, everything, place, firing
operate/templates.md:
  custom, change, format, message, text, wording, title, summary, content, link, URL, annotations, include, variables, template, templating,
  customise, customizing, messages, notifications, page, alert, Slack, email, SMS, body, graph, dashboard
operate/standby.md:
  fallback, local, disconnected, isolated, offline, datacenter, practice, exercise, game day, test, global tier, unreachable, DR, rehearse,
  set
operate/authentication.md:
  auth, authorization, RBAC, access control, restrict, rights, admin, viewer, responder, read-only, grant, role, permission, administrator,
  users, allowed, limit, basic, protect
operate/authentication.md#create-an-api-token: key, script, automation, service account, bearer, tokens, keys, generate, authenticate, CI
operate/authentication.md#enable-https: TLS, SSL
operate/authentication.md#run-behind-a-reverse-proxy: nginx, Apache, load balancer, external URL
operate/authentication.md#reset-a-forgotten-password: user, passwords
operate/authentication.md#give-a-user-permissions: acknowledge, silence, resolve, edit, roles
operate/single-sign-on.md:
  OIDC, OpenID Connect, OAuth, identity, IdP, Okta, Entra, Azure AD, Active Directory, Google, log, login, SAML, LDAP, Auth0, Authentik,
  company
operate/monitoring.md: metrics, scrape, observability, meta-monitoring, self-monitoring, itself, dashboard, monitoring, pager
operate/history.md:
  trail, compliance, past, old, retention, retain, kept, long, data, deleted, created, Postgres, SQL, SIEM, logs, changes, silenced,
  silence, acknowledged, edited, modified, schedule, incidents, stored, archive, incident, alert
operate/status.md: status, healthy, healthcheck, everything, OK, end-to-end, readiness, Nagios, working, system, alive, whole, diagnose
operate/rollout.md:
  rollout, deploy, push, distribute, config, configuration, Ansible, Vault, drift, changes, deploying, every, sites, safely, passwords
operate/people.md: employee, engineer, member, account, team, users, onboarding, offboarding, staff
operate/people.md#add-a-new-hire:
  onboard, invite, invitation, create, join, user, person, colleague, teammate, joiner, starter, rotation, on-call
operate/people.md#offboard-a-person:
  delete, deactivate, disable, revoke access, left, leaver, quit, former, remove, user, leaving, departed, fired, rotation
operate/lifecycle.md:
  new, another, second, data center, DC, region, server, machine, host, edge, replace, expand, scale, nodes, sites, datacenters, location,
  hardware
operate/lifecycle.md#retire-a-site: shut, close, remove, delete
operate/tls.md:
  TLS, mTLS, SSL, PKI, cert, expired, expiry, expiration, renewal, rotation, authority, certs, certificate, renewing, rotating, expiring,
  expires, keys
operate/backup.md: disaster recovery, recover, snapshot, database, data, lost, backups, backing, restoring, state, save
operate/upgrading.md: update, new version, release, latest, rolling, upgrades, upgrading, updating, versions, newer, zero
operate/upgrading.md#roll-back-an-upgrade: rollback, downgrade, revert, previous
operate/backtest.md: replay, historical, last week, month, estimate, evaluate, backtesting, old, history, before switching, trial
operate/compatibility.md:
  compatible, compatibility, drop-in, replacement, existing config, supported, keep, reuse, alertmanager.yml, different, differ, works,
  missing
operate/import.md: migration, move, leave, replace, convert, migrating, moving, switching, importing, export, existing, rotations
operate/senders.md:
  integration, ingest, receive, inbound, incoming, send, source, third-party, external, monitoring, generic, Events API, routing key, curl,
  Datadog, CloudWatch, Nagios, integrate, senders, alert, custom, script, app, push, post, non-Prometheus, New Relic
operate/troubleshooting.md: problem, error, broken, debug, logs, working, errors, fails, failed, issue
operate/troubleshooting.md#fix-a-failing-receiver: notifications, delivery, delivered, arriving, sent, Slack, email, webhook
operate/troubleshooting.md#a-site-is-unreachable-or-has-no-paging-duty: edge, connect, disconnected
operate/troubleshooting.md#a-disk-is-full: space, storage
operate/troubleshooting.md#a-database-is-damaged-or-lost: corrupt, corruption, SQLite
operate/troubleshooting.md#a-node-crashed-or-does-not-start:
  won't, service, startup, boot, crash, crashes, crashing, starting, edge, fails, restarting
operate/troubleshooting.md#a-configuration-change-has-no-effect: config, reload, ignored
operate/troubleshooting.md#someone-cannot-log-in: can't, login, denied, sign, unable, unauthorized, forbidden, 401, 403
operate/troubleshooting.md#a-clock-is-wrong: time, skew, drift, NTP
operate/runbooks.md: built-in, internal, meaning, alarm, mean

guarantees/promises.md:
  guarantees, delivery, reliability, lost, again, acknowledged, re-page, flapping, guarantee, guaranteed, lose, acknowledging, re-trigger,
  refire, reopened

operate/high-availability.md:
  HA, redundancy, redundant, cluster, replicas, servers, quorum, fault tolerance, failure, global, down, dies, highly available, node, goes,
  fails, crashes, resilience, single point

guarantees/exceptions.md: known issues, caveats

operate/security.md:
  secure, harden, attacker, leaked, encryption, secrets, privacy, securing, installation, best practices, encrypted, exposed, internet

SECURITY.md: CVE, disclosure, bug, vulnerabilities, issue, responsible

reference/configuration.md: options, settings, keys, schema
reference/receivers.md:
  integrations, supported, notification channels, Microsoft Teams, MS, Discord, Jira, Mattermost, Webex, SNS, email, receiver, notify,
  channel, send, Rocket.Chat, ticket, list
reference/tocsinctl.md: CLI, command line, reference
reference/tocsin-edge.md: flags, arguments, options, log level
reference/tocsin-global.md: flags, arguments, options, log level
reference/edge-api.md: REST, HTTP, endpoints, OpenAPI, v2
reference/global-api.md: REST, HTTP, endpoints, OpenAPI
reference/webhook.md: payload, JSON, body, format
reference/metrics.md: Prometheus, exported, counters
reference/limits.md: maximum, max, rate, quota, timeouts, retention
