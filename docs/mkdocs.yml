# Builds the manual as a website: mkdocs serve -f docs/mkdocs.yml
site_name: tocsin
site_description: Alerting and on-call paging for organizations with several datacenters
docs_dir: site # site/hooks.py replaces this with the directory of this file, which MkDocs does not accept here.
site_dir: ../build/site
hooks: [site/hooks.py]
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

nav:
  - Home:
      - index.md
      - get-started.md
      - comparison.md
  - Concepts:
      - concepts/tiers.md
      - concepts/incidents.md
      - concepts/teams.md
      - concepts/escalation.md
      - concepts/failover.md
  - On-call engineers:
      - on-call/respond.md
      - on-call/digests.md
      - on-call/web-interface.md
      - on-call/silences.md
      - on-call/shifts.md
      - on-call/explain.md
  - Team leads:
      - team-leads/teams.md
      - team-leads/team-files.md
      - team-leads/users.md
      - team-leads/schedules.md
      - team-leads/escalation-policies.md
      - team-leads/urgency.md
      - team-leads/inhibition.md
      - team-leads/simulate.md
      - team-leads/plan.md
      - team-leads/reports.md
      - team-leads/phone.md
      - team-leads/heartbeats.md
      - team-leads/own-edges.md
  - Operators:
      - Installation:
          - operate/install.md
          - operate/setup.md
          - operate/setup-manual.md
          - operate/kubernetes.md
          - operate/migration.md
          - operate/compatibility.md
      - Switch from a paging service:
          - operate/import.md
          - operate/migrate-pagerduty.md
          - operate/migrate-opsgenie.md
          - operate/migrate-oncall.md
      - Configuration:
          - operate/configuration.md
          - operate/route-tests.md
          - operate/templates.md
          - operate/senders.md
          - operate/sender-recipes.md
          - operate/buttons.md
      - Availability:
          - operate/high-availability.md
          - operate/cluster.md
          - operate/standby.md
      - Security:
          - operate/security.md
          - operate/authentication.md
          - operate/sso.md
          - operate/permissions.md
          - operate/tokens.md
          - operate/audit.md
          - operate/reverse-proxy.md
          - operate/tls.md
          - SECURITY.md
      - Administration:
          - operate/backup.md
          - operate/recovery.md
          - operate/storage.md
          - operate/upgrading.md
          - operate/lifecycle.md
          - operate/capacity.md
      - Observability:
          - operate/status.md
          - operate/monitoring.md
          - operate/alarms.md
          - operate/runbooks.md
          - operate/history-postgres.md
          - operate/events.md
  - Reference:
      - reference/configuration.md
      - Command line:
          - reference/tocsinctl.md
          - reference/tocsin-edge.md
          - reference/tocsin-global.md
          - reference/amtool.md
      - API:
          - reference/edge-api.md
          - reference/global-api.md
          - reference/webhook.md
      - reference/incidents.md
      - reference/silences.md
      - reference/history.md
      - reference/receivers.md
      - reference/receivers-http.md
      - reference/metrics.md
      - reference/limits.md
      - reference/performance.md
  - Contributors:
      - ARCHITECTURE.md
      - HACKING.md
      - glossary.md
      - Formats: formats/
      - Design decisions: decisions/
