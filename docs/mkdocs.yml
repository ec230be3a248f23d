# Builds the manual as a website: mkdocs serve -f docs/mkdocs.yml
site_name: tocsin
site_description: Alerting and on-call paging for organizations with several datacenters
docs_dir: site # site/hooks.py replaces this with the directory of this file, which MkDocs does not accept here.
site_dir: ../build/site
hooks: [site/hooks.py]
extra_css: [site/search.css]
extra_javascript: [site/search.js]
strict: true

theme:
  name: material
  font: false # The site loads nothing from other hosts.
  icon: {logo: material/bell-ring}
  features: [navigation.tabs, navigation.indexes, navigation.top, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: blue grey, toggle: {icon: material/weather-night, name: Dark mode}}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: blue grey, toggle: {icon: material/weather-sunny, name: Light mode}}

markdown_extensions:
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
      # Produces the same anchors as GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

# Documents that are not listed here are for contributors. site/hooks.py keeps them out of the search.
nav:
  - Start:
      - index.md
      - demo.md
      - get-started.md
      - comparison.md
  - Concepts:
      - concepts/tiers.md
      - concepts/incidents.md
      - concepts/teams.md
      - concepts/escalation.md
      - concepts/failover.md
      - concepts/glossary.md
  - On call:
      - on-call/first-shift.md
      - on-call/respond.md
      - on-call/digests.md
      - on-call/outages.md
      - on-call/postmortems.md
      - on-call/silences.md
      - on-call/shifts.md
      - on-call/explain.md
      - on-call/profile.md
  - Teams:
      - team-leads/teams.md
      - team-leads/team-files.md
      - team-leads/schedules.md
      - team-leads/escalation-policies.md
      - team-leads/noise.md
      - team-leads/editors.md
      - team-leads/simulate.md
      - team-leads/reports.md
      - team-leads/phone.md
      - team-leads/email.md
      - team-leads/buttons.md
      - team-leads/services.md
      - team-leads/heartbeats.md
      - team-leads/email-alerts.md
      - team-leads/own-edges.md
  - Deploy:
      - operate/install.md
      - operate/setup.md
      - operate/setup-manual.md
      - operate/kubernetes.md
      - operate/prometheus-operator.md
      - operate/configuration.md
      - operate/hubs.md
      - operate/central-sre.md
      - operate/templates.md
      - operate/standby.md
      - operate/authentication.md
      - operate/single-sign-on.md
      - operate/monitoring.md
      - operate/history.md
  - Day 2:
      - operate/status.md
      - operate/rollout.md
      - operate/people.md
      - operate/lifecycle.md
      - operate/tls.md
      - operate/backup.md
      - operate/upgrading.md
  - Migrate:
      - operate/backtest.md
      - operate/compatibility.md
      - operate/import.md
      - operate/senders.md
  - Troubleshoot:
      - operate/troubleshooting.md
      - operate/runbooks.md
  - Guarantees:
      - guarantees/promises.md
      - operate/high-availability.md
      - guarantees/exceptions.md
      - operate/security.md
      - SECURITY.md
  - Reference:
      - reference/configuration.md
      - reference/receivers.md
      - reference/tocsinctl.md
      - reference/tocsin-edge.md
      - reference/tocsin-global.md
      - reference/edge-api.md
      - reference/global-api.md
      - reference/webhook.md
      - reference/metrics.md
      - reference/limits.md
