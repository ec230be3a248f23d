# Prometheus rules about tocsin, for both tiers: a rule without data is quiet, so every Prometheus may load all of them.
# They go beside those of Alertmanager's mixin and beside the alarms that tocsin raises itself. What each one means and what to do:
# docs/operate/runbooks.md; put that page where people can read it at night, and its address into runbook_url.
#
# Edges are scraped as job `alertmanager` (or `tocsin-edge`) with a label `site`, global nodes as `tocsin-global`: scrape.yml.
# critical: somebody has to get up, for people may not hear of an alert. warning: a ticket for the day.
# Each `for` is longer than the restart, the upgrade or the move of one node.
groups:
  - name: tocsin-nodes
    rules:
      - alert: TocsinNodeDown
        # An upgrade takes seconds, a reboot minutes; the others stand in meanwhile.
        expr: up{job=~"alertmanager|tocsin-.+"} == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'tocsin does not run on {{ $labels.instance }}'
          description: '{{ $labels.instance }} ({{ $labels.job }}) has not answered for 10 minutes. The other nodes do its work; one more failure may stop it.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinnodedown

      - alert: TocsinClusterDown
        # Nobody stands in: the time that a node needs to start again, and no more.
        expr: max by (job, site) (up{job=~"alertmanager|tocsin-.+"}) == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: 'No node of {{ $labels.job }}{{ with $labels.site }} in {{ . }}{{ end }} answers'
          description: 'All of them have been down for 3 minutes. Alerts that they should notify or escalate reach nobody this way.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinclusterdown

      - alert: TocsinRestarts
        # An upgrade, its rollback and a second try are three.
        expr: changes(process_start_time_seconds{job=~"alertmanager|tocsin-.+"}[1h]) > 3
        labels: {severity: warning}
        annotations:
          summary: 'tocsin restarts again and again on {{ $labels.instance }}'
          description: '{{ $labels.instance }} ({{ $labels.job }}) has started {{ $value }} times within an hour.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinrestarts

      - alert: TocsinFilesNotTaken
        # Somebody may be editing them.
        expr: tocsin_files_failing == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Changed files ({{ $labels.files }}) are not in force on {{ $labels.instance }}'
          description: '{{ $labels.instance }} cannot use its changed files ({{ $labels.files }}) and goes on with those that it had before. After a restart it may not start.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinfilesnottaken

      - alert: TocsinDiskFills
        # Room for a copy of the database, which a damaged one needs, and twice the 128 MiB below which no history is written;
        # or full within four hours if it goes on as in the last one.
        expr: |
          tocsin_store_free_bytes < 256 * 1024 * 1024 + tocsin_store_db_bytes
          or
          predict_linear(tocsin_store_free_bytes[1h], 4 * 3600) < 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of tocsin fills up on {{ $labels.instance }}'
          description: '{{ $labels.instance }} will soon have no room for its state. Then it answers critical alerts, silences and acknowledgements with 503.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsindiskfills

      - alert: TocsinBackupOld
        # A node that was never backed up has been left out on purpose.
        expr: time() - (tocsin_store_last_backup_timestamp_seconds > 0) > 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No backup of {{ $labels.instance }} for a day'
          description: 'The state of {{ $labels.instance }} was last backed up {{ $value | humanizeDuration }} ago.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinbackupold

      - alert: TocsinStoreStuck
        # A slow disk recovers within seconds.
        expr: tocsin_store_failing == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot write its state to disk'
          description: '{{ $labels.instance }} works from memory: pages go out, but silences and acknowledgements are refused, and a restart loses what waits. Do not restart it.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinstorestuck

      - alert: TocsinCertificateEnds
        # They last 90 days and a timer renews them a month before: it has failed for two weeks.
        expr: tocsin_tls_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.what }} of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}'
          description: 'Once it has ended, {{ $labels.instance }} and the other tier do not talk to each other any more.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsincertificateends

      - alert: TocsinClockOff
        # Less than a minute does no harm; a time daemon that has just started needs some minutes.
        expr: abs(tocsin_clock_corrected_seconds) >= 60 or abs(tocsin_senders_clock_ahead_seconds) >= 60
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'A clock is wrong at {{ $labels.instance }}'
          description: 'The clock of {{ $labels.instance }}, or of a Prometheus that sends to it, is off by {{ $value | humanizeDuration }}.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinclockoff

  - name: tocsin-edge
    rules:
      - alert: TocsinAlertTableFills
        # Once it is full, new alerts are refused, this one too.
        expr: |
          tocsin_alerts_stored / tocsin_alerts_max > 0.8
          or tocsin_global_members{state="firing"} / ignoring (state) tocsin_global_members_max > 0.8
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has room for few more alerts'
          description: 'Its table of alerts is full to {{ $value | humanizePercentage }}. When it is full, alerts that begin are answered 503.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinalerttablefills

      - alert: TocsinSpoolGrows
        # Half of the room is left: as long as it has taken so far.
        expr: tocsin_spool_bytes / tocsin_spool_max_bytes > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Critical alerts pile up at {{ $labels.instance }}'
          description: 'The spool of {{ $labels.instance }} is full to {{ $value | humanizePercentage }}, as some global node does not take it. When it is full, critical alerts are notified at the site only.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinspoolgrows

      - alert: TocsinGlobalNodeUnreachable
        # The other global nodes take the alerts.
        expr: count by (job, site, node) (tocsin_uplink_reachable == 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Global node {{ $labels.node }} is not reached{{ with $labels.site }} from {{ . }}{{ end }}'
          description: '{{ $value }} edges have had no answer of {{ $labels.node }} for 15 minutes. Pages go out by way of the other global nodes, if there are any.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinglobalnodeunreachable

      - alert: TocsinHistoryDropped
        expr: increase(tocsin_history_dropped_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} does not write down what happens'
          description: 'About {{ $value | humanize }} lines of the history were lost within an hour. Notifications go out, but nobody will be able to say why.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinhistorydropped

  - name: tocsin-global
    rules:
      - alert: TocsinPagesFail
        # Each page is tried again at once, and the next step follows; one bad answer is no reason to get up.
        expr: tocsin_global_pages_under_way > 0 and increase(tocsin_global_page_failures_total[5m]) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Pages do not get out of {{ $labels.instance }}'
          description: '{{ $value }} pages have been waiting for a receiver that fails. The people on call may not know of an incident.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinpagesfail

      - alert: TocsinPageLost
        expr: |
          increase(tocsin_global_pages_given_up_total[15m]) > 0
          or
          increase(tocsin_global_pages_undelivered_total[15m]) > 0
          or
          increase(tocsin_standby_pages_refused_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'A page of {{ $labels.instance }} has reached nobody'
          description: 'A receiver has refused a page for good, or could not deliver it. Somebody who should know of an incident does not.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinpagelost

      - alert: TocsinNobodyReached
        expr: increase(tocsin_global_rounds_in_vain_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'An incident finds nobody on call'
          description: 'A whole round of an escalation policy has found nobody to page. The incident waits until somebody is on call.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinnobodyreached

      - alert: TocsinSiteWithoutDuty
        # When a global node dies, the next one takes over within 40 seconds.
        expr: |
          max by (job, site) (tocsin_global_site_duty) == 0
          unless
          max by (job, site) (tocsin_global_site_silent) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'No global node pages for {{ $labels.site }}'
          description: 'The edges of {{ $labels.site }} are heard, but have granted paging duty to nobody for 5 minutes. They page by their standby steps, if they have any.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinsitewithoutduty

      - alert: TocsinSiteUnheard
        # The global tier has paged TocsinSiteSilent after 90 seconds; this is for the day after, or for when that page was lost.
        expr: min by (job, site) (tocsin_global_site_silent) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'No edge of {{ $labels.site }} is heard'
          description: 'No global node has heard anything of {{ $labels.site }} for 15 minutes. What fires there is escalated by its own edges only.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinsiteunheard

      - alert: TocsinGlobalSplit
        # A node that starts is found within seconds.
        expr: |
          alertmanager_cluster_members{job="tocsin-global"}
          < on (job) group_left ()
          count by (job) (up{job="tocsin-global"} == 1)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Global node {{ $labels.instance }} does not hear all others'
          description: '{{ $labels.instance }} is in a cluster of {{ $value }}, and more global nodes run. Steps and acknowledgements go by way of the edges, which is slower.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinglobalsplit
