# Regular expressions that select tests by name, for tests/run. README.md explains the tiers and the lanes.
# shellcheck disable=SC2034

# named PREFIX NAME…: Prints an expression for the tests PREFIX_NAME. It has no parentheses, because ctest allows only nine pairs.
named() {
    local name ret=
    for name in "${@:2}"; do
        ret+="|^$1_$name\$"
    done
    echo "${ret#|}"
}

# These tests use no real clock, so they can run while the others wait for timers. The timelines are sim_oracle_*.
PURE_UNIT=$(named unit 'base_.*' 'core_.*' 'edge_.*' 'global_[^i].*' 'global_i[^o].*')
OTHER_UNIT=$(named unit 'io_.*' 'global_io_.*' 'daemon_.*' 'cli_.*')
QUICK_SIM="^scenario_|$(named sim 'oracle_.*' 'cuts_[0-9]+' verdicts)"

# These tests run the programs.
PROGRAM_TESTS='^system_|^compat_|^upgrade_|^docs_'

QUICK_SYSTEM=$(named system daemon durable peers receivers lone_global fast_failover standby incident_acts manual_incidents phone \
    calendar heartbeats digest_web global_inhibition backup roles team_files sender_api import_accounts incident tutorial units)

# The full tier runs these with sanitizers, because they reach the most I/O code, or feed outside data to a parser.
SANITIZED=$(named system daemon life followed_files identity pki_renew logins sso_provider_faults \
    disk_full disk_slow store_files backup history postgres_operations durable \
    peers global_mesh \
    receivers receivers_http injection mail xoauth2 http2 idle_connections socket_mode chat_buttons phone \
    sender_api moving_names web_identity backtest backtest_servers backtest_csv kill)
SANITIZED+="|$(named compat events template_conformance gossip_records gossip_conformance)|$(named upgrade stores)"

# These keep a processor busy, most of them with a browser or with many short commands. Only a few run at a time, as do the
# tests with the label `virtual`.
BUSY=$(named system incident list frame web_teams schedule_views audit_and_reports digest_web edge_web many_alerts web_links web_login \
    web_proxy web_views login_view sso_browser daily_views editor_forms personal_tasks incident_subjects tocsinctl terminal_tables \
    check_config config_schema site_views manuals digests_scale monitoring plan postgres import_schedules ansible_files \
    reassigned_silences backtest_html storm_views traps outage_web alert_search hub_views hub_failover hub_windows people_forms \
    password_forms)
BUSY+="|$(named compat config_conformance amtool chart cron schedules)|^docs_"

# Alertmanager repeats a notification if it gets no CPU time for its peer timeout, so only low-priority work may run beside these tests.
ALONE=$(named compat rolling cluster)
# The long forms of these tests check deadlines, or assume that a node catches up in time.
ALONE_IF_LONG="$ALONE|$(named system digests digests_scale mesh_netns restores simulate storm)"
