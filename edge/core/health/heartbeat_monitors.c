#include "edge/core/health/heartbeat_monitors.h"

#include "common/base/json/json_output.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/gossip/wire/state_parts.h"
#include "common/core/monitoring/findings.h"
#include "common/core/monitoring/heartbeat_monitors.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/health/alarms.h"
#include "edge/core/health/site_monitors.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"

#include <stdlib.h>

#define OWN_LABELS 4

struct edge_monitors {
    struct monitors all;
    struct monitor_rules rules; /* See site_monitors_expand. */
    struct arena *arena;        /* For `rules`. */
    uint64_t alerts_changes;    /* The alert table's counter at the last pass over the monitors. */
    bool any_missing;           /* That pass has found a missing monitor. */
};

struct edge_monitors *edge_monitors_new(void)
{
    return xcalloc(1, sizeof(struct edge_monitors));
}

void edge_monitors_free(struct edge_monitors *monitors)
{
    if (monitors == NULL)
        return;
    monitors_clear(&monitors->all);
    arena_free(monitors->arena);
    free(monitors);
}

static struct str site_of(const struct edge *e)
{
    return edge_config(e)->federation != NULL ? edge_config(e)->federation->site : STR_EMPTY;
}

/* ---- the TocsinHeartbeatMissing alert ---- */

static struct labels labels_of(const struct edge *e, const struct monitor_rule *r, struct arena *a)
{
    struct label *v = ARENA_ARRAY(a, struct label, OWN_LABELS + r->labels.n);
    size_t n = 0;

    v[n++] = (struct label){STR("alertname"), STR(MONITOR_ALERTNAME)};
    v[n++] = (struct label){STR("name"), site_monitor_base_name(r)};
    v[n++] = (struct label){STR("severity"), r->severity};
    v[n++] = (struct label){STR("site"), r->per_site ? site_monitor_site(r) : site_of(e)};
    LABELS_EACH (&r->labels, it)
        v[n++] = *it;
    const struct labels l = {.v = v, .n = labels_sort(v, n)};

    return r->per_site ? labels_with(a, l, edge_config(e)->federation->reports_for.label,
                                     site_monitor_site(r))
                       : l;
}

static struct str summary(const struct monitor_rule *r, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    buf_add_fmt(&b, "Heartbeat " STR_FMT " is missing", STR_ARG(site_monitor_base_name(r)));
    if (r->per_site)
        buf_add_fmt(&b, " from site " STR_FMT, STR_ARG(site_monitor_site(r)));
    buf_add_str(&b, STR(": no alert matching "));
    matchers_add_text(&b, &r->matchers);
    buf_add_str(&b, STR(" has been received for "));
    duration_add(&b, r->every_ms);
    buf_add_str(&b, r->per_site ? STR(". The site may be down, even if its alerts have resolved.")
                                : STR(". Check that the sender is running and can reach this "
                                      "site's edges."));
    return buf_take(&b, a);
}

/* Returns whether a configured monitor would raise an alert with exactly these labels. */
static bool is_expected(const struct edge *e, struct labels labels, struct arena *a)
{
    const struct monitor_rules *rules = &edge_modules(e)->monitors->rules;
    bool found = false;

    for (size_t i = 0; i < rules->n && !found; i++) {
        const struct monitor_rule *r = &rules->v[i];

        if (!r->per_site || str_eq(labels_get(labels, STR("site")), site_monitor_site(r)))
            found = labels_eq(labels, labels_of(e, r, a));
    }
    return found;
}

/* Resolves the heartbeat alerts whose monitor has been removed or has different labels now. */
static void resolve_orphaned(struct edge *e, struct now now, struct out *out)
{
    struct arena *arena = out_arena(out);

    for (const struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        struct labels labels;

        if (!str_eq_c(alert_label(a, STR("alertname")), MONITOR_ALERTNAME) || !edge_alarm_is_own(a))
            continue;
        labels = labels_copy(arena, alert_labels(a, arena));
        if (!is_expected(e, labels, arena))
            edge_alarm_raise(e, labels, STR("This heartbeat monitor was removed or reconfigured."),
                             false, false, now, out);
    }
}

static void sync_with_alerts(struct edge *e, struct now now, struct out *out)
{
    struct edge_monitors *monitors = edge_modules(e)->monitors;

    resolve_orphaned(e, now, out);
    for (size_t i = 0; i < monitors->all.n; i++) {
        struct monitor *m = &monitors->all.v[i];

        m->raised =
            m->rule != NULL && edge_alarm_is_firing(e, labels_of(e, m->rule, out_arena(out)));
    }
}

/* ---- the alert of the last heartbeat ---- */

/* Returns whether the sender keeps the alert firing by moving its end time, as Prometheus does. In
 * contrast, the alert of a periodic job normally expires between two heartbeats. */
static bool is_kept_alive(const struct alert *a)
{
    return a->repeated && !a->timeout;
}

/* Records the expiry until the next heartbeat, because an expired alert is soon deleted. */
static void note_expiry(struct edge *e, struct monitor *m)
{
    const struct alert *a = alerts_find(edge_alerts(e), m->last_fp);

    if (a != NULL && !a->firing && is_kept_alive(a) && !a->shortened &&
        a->ends_wall_ms > a->updated_wall_ms)
        monitors_set_expired(&edge_modules(e)->monitors->all, m, true);
}

/* Returns the monitor of the configured rule for which the alert is a heartbeat, or NULL. */
static struct monitor *monitor_for(const struct edge *e, const struct monitor_rule *r,
                                   struct labels labels)
{
    char name[MONITOR_NAME_MAX + 1];

    if (!matchers_match(&r->matchers, labels) ||
        !site_monitor_name(edge_config(e), r, labels, name))
        return NULL;
    return monitors_find(&edge_modules(e)->monitors->all, str_from(name));
}

/* A monitor's row does not name its alert, so a restart has to find the alert again. */
static void find_last_alerts(struct edge *e)
{
    const struct monitors *all = &edge_modules(e)->monitors->all;
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct alert *a;

    for (size_t place = 0; all->n > 0 && alerts_next(edge_alerts(e), &place, &a, 1) > 0;) {
        struct labels labels = alert_labels(a, scratch);

        VEC_EACH (&edge_config(e)->watch.heartbeats, const struct monitor_rule, r) {
            struct monitor *m = monitor_for(e, r, labels);
            const struct alert *last = m != NULL ? alerts_find(edge_alerts(e), m->last_fp) : NULL;

            if (m != NULL && (last == NULL || !last->firing))
                m->last_fp = a->fp;
        }
        arena_reset(scratch);
    }
}

/* ---- life cycle ---- */

void edge_monitors_config(struct edge *e, struct now now, struct out *out)
{
    struct edge_monitors *monitors = edge_modules(e)->monitors;
    struct arena *old = monitors->arena;

    monitors->arena = arena_new(0);
    monitors->rules = site_monitors_expand(edge_config(e), monitors->arena);
    monitors_config(&monitors->all, &monitors->rules, now);
    arena_free(old);
    if (edge_is_started(e))
        sync_with_alerts(e, now, out);
}

int edge_monitors_restore(struct edge *e, struct str key, struct str value, struct now now,
                          struct err *err)
{
    return monitors_restore(&edge_modules(e)->monitors->all, key, value, now, err);
}

void edge_monitors_start(struct edge *e, struct now now, struct out *out)
{
    sync_with_alerts(e, now, out);
    find_last_alerts(e);
    edge_modules(e)->monitors->all.run_mono_ms = now.mono_ms;
}

void edge_monitors_grant_grace(struct edge *e, struct now now)
{
    monitors_grant_grace(&edge_modules(e)->monitors->all, now);
}

bool edge_monitors_refreshed(struct edge *e, struct labels labels, struct now now)
{
    struct edge_monitors *monitors = edge_modules(e)->monitors;
    bool matched = false;

    VEC_EACH (&edge_config(e)->watch.heartbeats, const struct monitor_rule, r) {
        struct monitor *m = monitor_for(e, r, labels);

        if (m != NULL) {
            monitors_record_heartbeat(&monitors->all, m, now);
            m->last_fp = labels_fingerprint(labels);
            monitors_set_expired(&monitors->all, m, false);
            matched = true;
        }
    }
    return matched;
}

/* Retries forwarding a heartbeat alert that did not fit into the spool. Ordinary alerts are retried
 * when their sender repeats them, but this alert has no sender. */
static void retry_forwarding(struct edge *e, const struct monitor *m, struct now now,
                             struct out *out)
{
    struct labels labels = labels_of(e, m->rule, out_arena(out));
    struct alert *a = alerts_find(edge_alerts(e), labels_fingerprint(labels));

    if (a != NULL && a->firing && !a->forwarded && edge_forwards(e, labels) &&
        forward_admits(e, 1, out))
        (void)edge_alert_changed(e, a, ALERT_REFRESH, true, now, out);
}

/* Returns whether the monitor's alert should be firing but did not fit into the alert table. */
static bool alert_was_dropped(const struct edge *e, const struct monitor *m, struct arena *a)
{
    return m->missing &&
           alerts_find(edge_alerts(e), labels_fingerprint(labels_of(e, m->rule, a))) == NULL;
}

int64_t edge_monitors_run(struct edge *e, struct now now, struct out *out)
{
    struct edge_monitors *monitors = edge_modules(e)->monitors;
    struct arena *a = out_arena(out);
    /* A hub has a monitor for each site, so most steps must not visit them all. */
    bool needs_pass = monitors->any_missing || now.mono_ms >= monitors->all.run_mono_ms ||
                      monitors->alerts_changes != alerts_changes(edge_alerts(e));
    int64_t wake = monitors_run(&monitors->all, now);

    monitors->alerts_changes = alerts_changes(edge_alerts(e));
    monitors->any_missing = false;
    for (size_t i = 0; needs_pass && i < monitors->all.n; i++) {
        struct monitor *m = &monitors->all.v[i];

        note_expiry(e, m);
        monitors->any_missing |= m->missing;
        if (m->missing == m->raised) {
            if (m->raised)
                retry_forwarding(e, m, now, out);
            continue;
        }
        m->raised = m->missing;
        edge_alarm_raise(e, labels_of(e, m->rule, a), summary(m->rule, a), m->missing,
                         forward_admits(e, 1, out), now, out);
        if (alert_was_dropped(e, m, a)) {
            m->raised = false;
            wake = min_i64(wake, now.mono_ms + 10 * MS_PER_S);
        }
    }
    monitors_put_rows(&monitors->all, EDGE_ROW_MONITOR, out);
    return wake;
}

/* ---- gossip ---- */

int64_t edge_monitors_send(struct edge *e, struct now now, struct out *out UNUSED)
{
    struct edge_monitors *monitors = edge_modules(e)->monitors;
    struct buf data CLEARED = BUF_EMPTY;

    if (!gossip_parts_can_send(e))
        return TIME_NEVER;
    /* A lost message is harmless, because it is repeated periodically. */
    if (monitors_encode_report(&monitors->all, site_of(e), now, &data))
        gossip_parts_send_to_all(e, STR(PART_HEARTBEATS), buf_str(&data));
    return monitors->all.report_mono_ms;
}

int edge_monitors_receive(struct edge *e, const struct received_part *in, struct out *out UNUSED)
{
    struct err err;

    return monitors_merge_report(&edge_modules(e)->monitors->all, site_of(e), in->part.data,
                                 in->now, &err);
}

/* ---- API and metrics ---- */

bool edge_monitors_request(struct edge *e, const struct engine_request *r, struct out *out)
{
    struct json_writer *w;

    if (!str_eq_c(r->path, "/api/tocsin/v1/heartbeats"))
        return false;
    if (!str_eq_c(r->method, "GET")) {
        out_reply_error(out, r->id, 405, "method_not_allowed");
        return true;
    }
    w = json_start(out_arena(out));
    json_key(w, "heartbeats");
    monitors_add_json(&edge_modules(e)->monitors->all, w);
    out_reply_json(out, r->id, 200, json_finish(w));
    return true;
}

bool edge_monitors_any_received(const struct edge *e)
{
    const struct monitors *all = &edge_modules(e)->monitors->all;

    for (size_t i = 0; i < all->n; i++) {
        if (all->v[i].received)
            return true;
    }
    return false;
}

struct labels edge_monitor_last_labels(const struct edge *e, struct str name, struct arena *a)
{
    const struct monitor *m = monitors_find(&edge_modules(e)->monitors->all, name);
    const struct alert *alert = m != NULL ? alerts_find(edge_alerts(e), m->last_fp) : NULL;

    return alert != NULL ? alert_labels(alert, a) : (struct labels){0};
}

void edge_monitors_findings(const struct edge *e, struct findings *f)
{
    const struct monitors *all = &edge_modules(e)->monitors->all;

    site_monitors_findings(edge_config(e), f);
    monitors_findings(all, arena_fmt(f->arena, "at site " STR_FMT, STR_ARG(site_of(e))).p, f);
    for (size_t i = 0; i < all->n; i++) {
        const struct monitor *m = &all->v[i];

        if (m->rule != NULL && m->alert_expired && !m->missing)
            findings_add(
                f, CHECK_SENDERS, CHECK_WARNING,
                "Check that Prometheus is running, and see its log for errors in sending alerts.",
                "The alert for heartbeat %s has expired on edge " STR_FMT "/" STR_FMT
                ", so its sender's other alerts may not arrive either.",
                m->name, STR_ARG(site_of(e)), STR_ARG(edge_options(e)->node));
    }
}

void edge_monitors_metrics(const struct edge *e, struct metrics *m)
{
    monitors_metrics(&edge_modules(e)->monitors->all, m);
}
