# Prometheus alerting rules for tocsin's edges and global nodes. They complement the Alertmanager mixin and tocsin's own alarms.
# You can load this file on every Prometheus server, because a rule never fires if its metrics are missing.
#
# Each rule has a runbook in docs/operate/runbooks.md. Publish the runbooks where your on-call engineers can read them during an
# outage, and change runbook_url to point to your copy.
#
# Scrape edges with the job name `alertmanager` or `tocsin-edge` and a `site` label. Scrape global nodes with the job name
# `tocsin-global`. See scrape.yml for an example. Under Prometheus Operator, the job can have any name. It counts as a job of edges
# if it has had an edge's metrics in the last 7 days.
#
# A critical alert needs immediate action, because notifications or pages may be lost. A warning can wait until working hours.
# The `for` durations are long enough that restarting, upgrading or moving one node does not trigger an alert.
groups:
  - name: tocsin-nodes
    rules:
      - alert: TocsinNodeDown
        # Allows time for an upgrade or a reboot, during which the other nodes take over.
        expr: |
          up{job=~"alertmanager|tocsin-.+",container!="config-reloader"} == 0
          or (up{container="alertmanager"} == 0 and on (job) last_over_time(tocsin_alerts_stored{container="alertmanager"}[7d]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'tocsin is down on {{ $labels.instance }}'
          description: '{{ $labels.instance }} ({{ $labels.job }}) has not responded for 10 minutes. The remaining nodes are handling its work, but another failure could cause an outage.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinnodedown

      - alert: TocsinClusterDown
        # No other node can take over, so this rule waits only long enough for a restart.
        expr: |
          max by (job, site) (
            up{job=~"alertmanager|tocsin-.+",container!="config-reloader"}
            or (up{container="alertmanager"} and on (job) last_over_time(tocsin_alerts_stored{container="alertmanager"}[7d]))
          ) == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: 'All {{ $labels.job }} nodes{{ with $labels.site }} in {{ . }}{{ end }} are down'
          description: 'All of these nodes have been down for 3 minutes, so they are not sending notifications or pages.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinclusterdown

      - alert: TocsinRestarts
        # Allows three restarts: an upgrade, a rollback and a second attempt.
        expr: |
          changes(process_start_time_seconds{job=~"alertmanager|tocsin-.+",container!="config-reloader"}[1h]) > 3
          or (changes(process_start_time_seconds{container="alertmanager"}[1h]) > 3
            and on (job) last_over_time(tocsin_alerts_stored{container="alertmanager"}[7d]))
        labels: {severity: warning}
        annotations:
          summary: 'tocsin keeps restarting on {{ $labels.instance }}'
          description: '{{ $labels.instance }} ({{ $labels.job }}) has restarted {{ $value }} times in the last hour.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinrestarts

      - alert: TocsinFilesNotTaken
        # Allows time for someone to finish editing the files.
        expr: |
          tocsin_files_failing == 1
            or label_replace(tocsin_global_team_files_rejected > 0, "files", "teams", "", "")
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} failed to reload its files ({{ $labels.files }})'
          description: '{{ $labels.instance }} cannot load the changed files ({{ $labels.files }}) and is still using any previous versions. Unless only team files are affected, it may fail to start if it is restarted.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinfilesnottaken

      - alert: TocsinDiskFills
        # A node needs space for a copy of its database, in case the database is damaged. The extra 256 MiB is twice the free space
        # at which a node stops writing history. The rule also fires if the last hour's trend would fill the disk within 4 hours.
        expr: |
          tocsin_store_free_bytes < 256 * 1024 * 1024 + tocsin_store_db_bytes
          or
          predict_linear(tocsin_store_free_bytes[1h], 4 * 3600) < 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is running out of disk space'
          description: 'The data directory of {{ $labels.instance }} is running out of space. When the disk is full, the node responds with HTTP 503 to critical alerts, silences and acknowledgements.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsindiskfills

      - alert: TocsinBackupOld
        # Ignores nodes that have never been backed up, on the assumption that this is intentional.
        expr: time() - (tocsin_store_last_backup_timestamp_seconds > 0) > 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has not been backed up for more than a day'
          description: 'The last successful backup of {{ $labels.instance }} was {{ $value | humanizeDuration }} ago.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinbackupold

      - alert: TocsinStoreStuck
        # Ignores short stalls, because a slow disk usually recovers within seconds.
        expr: tocsin_store_failing == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot write to its database'
          description: '{{ $labels.instance }} is keeping its state in memory. It still sends pages, but it rejects silences and acknowledgements. Do not restart it, because unsaved changes would be lost.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinstorestuck

      - alert: TocsinCertificateEnds
        # Certificates are normally renewed 30 days before they expire, so renewal has been failing for about two weeks.
        expr: tocsin_tls_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.what }} file on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          description: 'Renew the file before it expires, or {{ $labels.instance }} will lose its connection to the other tier.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsincertificateends

      - alert: TocsinTokenExpiring
        # Keeps firing after the expiry, until the token is replaced or removed.
        expr: tocsin_token_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'API token {{ $labels.token }} on {{ $labels.instance }} expires soon or has expired'
          description: 'Replace the token {{ $labels.token }}, because the node rejects all requests that use an expired token, including alerts and heartbeats.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsintokenexpiring

      - alert: TocsinClockOff
        # Alerts resolve late if an edge is over 5 seconds behind Prometheus, which the edge notices only when a new alert fires.
        # Time synchronization can take several minutes after it starts.
        expr: |
          abs(tocsin_clock_corrected_seconds) >= 60
          or abs(tocsin_senders_clock_ahead_seconds) >= 60
          or tocsin_senders_clock_ahead_seconds >= 5
          or -tocsin_global_edge_clock_ahead_seconds >= 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Clock skew detected by {{ $labels.instance }}'
          description: >-
            {{ $labels.instance }} has measured a clock offset of {{ $value | humanizeDuration }} within the last hour, which can cause
            late or missed pages. Check its clock, and the clocks of the edges or Prometheus servers that send alerts to it.
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinclockoff

  - name: tocsin-edge
    rules:
      - alert: TocsinAlertTableFills
        # Fires early, because a node that has reached its limit would reject this alert too.
        expr: |
          tocsin_alerts_stored / tocsin_alerts_max > 0.8
          or tocsin_global_members{state="firing"} / ignoring (state) tocsin_global_members_max > 0.8
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is close to its alert limit'
          description: '{{ $labels.instance }} has reached {{ $value | humanizePercentage }} of its alert limit (--alerts.max). At the limit, it rejects new alerts with HTTP 503.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinalerttablefills

      - alert: TocsinSpoolGrows
        # Fires at 50%, which leaves about as much time to react as the spool has taken to fill this far.
        expr: tocsin_spool_bytes / tocsin_spool_max_bytes > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Critical alerts are piling up on {{ $labels.instance }}'
          description: 'The spool of {{ $labels.instance }} is {{ $value | humanizePercentage }} full because a global node is not accepting alerts. If the spool fills up, new critical alerts reach only the receivers at the site.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinspoolgrows

      - alert: TocsinGlobalNodeUnreachable
        # This is only a warning, because the other global nodes still accept the alerts.
        expr: count by (job, site, node) (tocsin_uplink_reachable == 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Global node {{ $labels.node }} is unreachable{{ with $labels.site }} from {{ . }}{{ end }}'
          description: '{{ $labels.node }} has been unreachable from {{ $value }} of the edges for 15 minutes. Any other global nodes continue to send pages.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinglobalnodeunreachable

      - alert: TocsinHistoryDropped
        expr: increase(tocsin_history_dropped_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is losing history entries'
          description: 'About {{ $value | humanize }} history entries were dropped in the last hour. Notifications and pages are not affected, but the history is incomplete.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinhistorydropped

  - name: tocsin-global
    rules:
      - alert: TocsinPagesFail
        # Failed pages are retried and escalation continues, so a single failure is not worth waking someone.
        # Do not subtract tocsin_global_pages_queued, because it includes the pages of a digest that is being retried.
        expr: tocsin_global_pages_under_way > 0 and increase(tocsin_global_page_failures_total[5m]) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is failing to send pages'
          description: 'Pages are delayed because a receiver is failing ({{ $value }} pending for all receivers). The on-call engineers may not know about an incident.'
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
          summary: 'A page from {{ $labels.instance }} was not delivered'
          description: 'A receiver permanently rejected a page or could not deliver it. The intended recipient may not know about the incident.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinpagelost

      - alert: TocsinNobodyReached
        expr: increase(tocsin_global_rounds_in_vain_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'No one is on call for an incident'
          description: 'No one is on call for any step of an escalation policy. The incident cannot page anyone until someone is on call.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinnobodyreached

      - alert: TocsinSiteWithoutDuty
        # A failover to another global node can take up to 40 seconds.
        expr: |
          max by (job, site) (tocsin_global_site_duty) == 0
          unless
          max by (job, site) (tocsin_global_site_silent) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'No global node has paging duty for {{ $labels.site }}'
          description: 'The edges of {{ $labels.site }} are contacting the global tier, but no global node has had paging duty for 5 minutes. If the site has standby steps, its edges are sending the pages.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinsitewithoutduty

      - alert: TocsinSiteUnheard
        # The global tier pages with TocsinSiteSilent after 90 seconds. This rule is a reminder, and a fallback if that page is lost.
        expr: min by (job, site) (tocsin_global_site_silent) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Site {{ $labels.site }} is unreachable'
          description: 'No global node has had contact with {{ $labels.site }} for 15 minutes. New alerts at the site are escalated only by its own edges.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinsiteunheard

      - alert: TocsinGlobalSplit
        # A node normally joins the cluster within seconds of starting.
        expr: |
          alertmanager_cluster_members{job="tocsin-global"}
          < on (job) group_left ()
          count by (job) (up{job="tocsin-global"} == 1)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Global node {{ $labels.instance }} cannot reach all other global nodes'
          description: '{{ $labels.instance }} sees only {{ $value }} of the running global nodes, including itself. Escalation steps and acknowledgements are replicated through the edges, which is slower.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinglobalsplit

      - alert: TocsinSingleSignOnFailing
        # Counts only failures of the provider, and not logins that were declined or abandoned.
        expr: increase(tocsin_global_sso_logins_total{result="unavailable"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: 'Single sign-on is failing on {{ $labels.instance }}'
          description: 'Several logins have failed because the identity provider is unreachable or misconfigured. Existing sessions, local passwords and the links in pages still work.'
          runbook_url: https://runbooks.example.org/tocsin/runbooks.md#tocsinsinglesignonfailing
