#include "global/core/incidents/lifecycle/retention.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/model/tombstone.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/report_tombstones.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_eviction.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/lifecycle/incident_mirror.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/multisite_throttle.h"
#include "global/core/incidents/record/recovered_mirror_buffer.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/timeline.h"

#include <assert.h>

#define PURGE_EVERY_MS (10 * MS_PER_MIN)
#define EVICTED_LOG_EVERY_MS MS_PER_H
/* A dry run skips most scans of the dedup keys, because a day passes in a second. */
#define DRY_RUN_PURGES_PER_SCAN 72
#define UNFINISHED_INCIDENTS_MAX 50000
#define PURGE_BATCH 100
#define PURGE_REPORTS_BATCH 1000

struct retention {
    /* After an eviction that did not free enough room, the next attempt waits until there are more
     * incidents than this. Otherwise 0. */
    size_t retry_above_n;
    /* The reports_version at the last search that found no report to evict, or 0. */
    uint64_t searched_version;
    int64_t purge_mono_ms;
    uint64_t purges;         /* Counted only in a dry run. */
    int64_t evicted_wall_ms; /* Latest opening time of any incident that was evicted early, or 0. */
    int64_t evicted_log_mono_ms; /* Earliest time for the next warning about early evictions. */
};

struct retention *retention_new(void)
{
    return xcalloc(1, sizeof(struct retention));
}

void incident_free(struct incident *i)
{
    facts_clear(&i->facts);
    digest_records_clear(&i->digests);
    VEC_CLEAR(&i->activity);
    incident_clear_sites(i);
    VEC_EACH (&i->known_as, char *, name)
        free(*name);
    VEC_CLEAR(&i->known_as);
    timeline_clear(&i->timeline);
    VEC_CLEAR(&i->firing_sites);
    heap_clear(&i->uncovered);
    i->named_report = NULL;

    free(i->rule_name);
    free(i->title);
    system_alert_free(i->system);
    free(i->terminal);
    free(i->outage.joined_site);
    forced_alerts_clear(&i->forced_alerts);
    free(i->forced_by);
    free(i->forced_comment);
    free(i);
}

void incident_drop_report(struct global *g, struct report *report, struct out *out)
{
    assert(!report->holds_open);
    if (report->incident != NULL)
        incident_remove_report(report);
    report_delete(g, report, out);
}

static bool is_open_elsewhere(const struct global *g, const struct incident *i)
{
    const struct mirror *m = mirror_other_of(g, incident_id(i));

    while (m != NULL && m->ended_wall_ms != 0)
        m = mirror_other_of_next(m);
    return m != NULL;
}

static void keep_tombstone(const struct global *g, struct dedup *d, struct mirror *own,
                           int64_t resolved_wall_ms)
{
    int64_t until_ms = resolved_wall_ms + TOMBSTONE_KEPT_MS;

    d->kept_until_wall_ms = max_i64(d->kept_until_wall_ms, until_ms);
    /* A mirror without an incident expires `retention` after this time. */
    own->ended_wall_ms = until_ms - node_config(g)->retention_ms;
}

/* M10: if another node has not reported that the incident is resolved, this node keeps its own
 * mirror as a tombstone. The tombstone resolves the incident at a node that returns, and its
 * generation number keeps that node from reviving the incident here. */
static void forget_mirrors(struct global *g, const struct incident *i, struct out *out)
{
    struct mirror *own = mirror_find(g, str_from(node_name(g)), incident_id(i)), *other;
    struct dedup *d = dedup_get(g, str_from(i->dedup_key));

    dedup_note_deleted(d, i->resolved_wall_ms);
    if (own == NULL || !is_open_elsewhere(g, i)) {
        mirror_forget(g, incident_id(i), out);
        return;
    }
    keep_tombstone(g, d, own, i->resolved_wall_ms);
    while ((other = mirror_other_of(g, incident_id(i))) != NULL)
        mirror_drop(g, other, out);
}

static void restore_tombstone(struct global *g, struct mirror *own)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct str key = STR_EMPTY;
    uint64_t generation = 0;
    struct dedup *d;

    if (json_view_parse_object(mirror_body(own, a), a, &o, NULL) < 0 || mirror_read_end(o) == 0)
        return;
    if (JSON_GET(o, NULL, INTO("dedup_key", &key), INTO("generation", &generation)) < 0 ||
        key.n != DEDUP_KEY_N)
        return;
    d = dedup_get(g, key);
    dedup_note_deleted(d, mirror_read_end(o));
    keep_tombstone(g, d, own, mirror_read_end(o));
    if (d->last == NULL && generation > d->generation)
        d->generation = generation;
}

void retention_restore_tombstones(struct global *g, struct out *out UNUSED)
{
    for (struct mirror *m = mirror_own_first(g); m != NULL; m = TAILQ_NEXT(m, link)) {
        if (m->kind == &incident_mirror_kind && !incident_exists(g, m->incident))
            restore_tombstone(g, m);
    }
}

void incident_forget(struct global *g, struct incident *i, struct out *out)
{
    struct report *report, *next;

    REQUIRE(node_violations(g), i->facts.resolved);

    TAILQ_FOREACH_SAFE (report, &i->reports, incident_link, next) {
        incident_remove_report(report);
        if (report_is_tombstone(g, report))
            report_put(g, report, out);
        else
            incident_drop_report(g, report, out);
    }
    timeline_forget(g, i, out);
    out_delete(out, GLOBAL_ROW_INCIDENT, incident_id(i));
    forget_mirrors(g, i, out);
    actions_forget(g, i, out);
    pages_drop(g, i, "forgotten", out);
    followups_cancel(g, i, out);
    throttle_forget(g, i);
    incident_unlink(g, i);
    incident_free(i);
}

/* Returns whether an alert of the incident is still firing, which is possible after a forced
 * resolve. An alert does not count if only a silent edge reports it as firing and another edge has
 * reported it as resolved. */
static bool has_firing(const struct incident *i)
{
    if (i->system != NULL)
        return !i->system->resolved && !system_alert_is_manual(i->system);
    return !TAILQ_EMPTY(&i->holding);
}

/* Evicts reports once the table is three quarters full, because a full table would reject new
 * alerts. Resolved reports go first, oldest first, even if their incident is retained. If none can
 * be evicted, it evicts a stream whose edge has resent its alerts from a new database. */
static void purge_reports(struct global *g, struct out *out)
{
    size_t limit = node_context(g)->limits.reports_max - node_context(g)->limits.reports_max / 4,
           count_before = report_count(g);
    /* `kept` is the first report that was requeued. When it comes up again, the whole queue has
     * been checked. */
    struct report *report, *kept = NULL;

    if (report_count(g) <= limit ||
        reports_version(g) == node_modules(g)->retention->searched_version)
        return;
    for (size_t k = 0; k < PURGE_REPORTS_BATCH && report_count(g) > limit; k++) {
        report = report_first_resolved(g);
        if (report == NULL || report == kept)
            break;
        if (report_is_firing_elsewhere(report)) {
            if (kept == NULL)
                kept = report;
            report_requeue_resolved(g, report);
        } else {
            node_events(g)->drop_report(g, report, out);
        }
    }
    if (report_count(g) == count_before)
        streams_evict_superseded(g, out);
    node_modules(g)->lifecycle->counts.reports_forgotten += count_before - report_count(g);
    node_modules(g)->retention->searched_version =
        report_count(g) == count_before ? reports_version(g) : 0;
}

/* Incidents are evicted in the order in which they opened, so the node still has every incident
 * that opened after the last evicted one. */
int64_t incidents_retention_ms(const struct global *g)
{
    int64_t evicted_wall_ms = node_modules(g)->retention->evicted_wall_ms;

    if (evicted_wall_ms == 0)
        return node_config(g)->retention_ms;
    return clamp_i64(node_now(g).wall_ms - evicted_wall_ms, 0, node_config(g)->retention_ms);
}

bool retention_restore(struct global *g, const struct json_view *row)
{
    struct retention *t = node_modules(g)->retention;

    return JSON_GET(row, NULL, INTO("evicted_ms", &t->evicted_wall_ms)) == 0;
}

static void put_row(const struct retention *t, struct out *out)
{
    struct json_writer *w = json_start(out_arena(out));

    json_put_i64(w, "evicted_ms", t->evicted_wall_ms);
    out_put(out, GLOBAL_ROW_META, STR(RETENTION_ROW), json_finish(w));
}

/* Records that an incident is deleted before its retention has passed. */
static void note_eviction(struct global *g, const struct incident *i, struct out *out)
{
    struct buf configured CLEARED = BUF_EMPTY, effective CLEARED = BUF_EMPTY;
    struct retention *t = node_modules(g)->retention;
    int64_t effective_ms;

    t->evicted_wall_ms = max_i64(t->evicted_wall_ms, i->opened_wall_ms);
    put_row(t, out);
    dedup_put_evicted(g, i, out);
    effective_ms = incidents_retention_ms(g);
    if (effective_ms == node_config(g)->retention_ms ||
        node_now(g).mono_ms < t->evicted_log_mono_ms)
        return;
    t->evicted_log_mono_ms = node_now(g).mono_ms + EVICTED_LOG_EVERY_MS;
    duration_add(&configured, node_config(g)->retention_ms);
    duration_add(&effective, effective_ms - effective_ms % MS_PER_MIN);
    OUT_LOG(out, LOG_WARN, "incident",
            "incident limit reached; deleting resolved incidents early (raise --incidents.max, "
            "group more alerts into each incident, or lower the retention)",
            KV("limit", node_context(g)->limits.incidents_max),
            KV("retention", buf_str(&configured)), KV("effective_retention", buf_str(&effective)));
}

static bool has_followups(const struct incident *i)
{
    VEC_EACH (&i->facts.paged, struct sent_page *, p) {
        if ((*p)->message != NULL)
            return true;
    }
    return false;
}

/* An incident that can reopen still needs its acknowledgement, and may owe its resolved
 * notification. It is evicted only if a storm would otherwise exhaust the memory. */
static bool must_evict(const struct global *g, const struct incident *i, size_t limit)
{
    if (incident_count(g) <= limit)
        return false;
    if (incident_count(g) - limit > UNFINISHED_INCIDENTS_MAX)
        return true;
    return !incident_is_active(i) && !has_followups(i);
}

/* Deletes resolved incidents whose retention has ended. While there are more than `limit`
 * incidents, it also deletes other resolved ones, oldest first. Returns false if it stopped at the
 * batch limit, so more may be left. */
static bool forget_incidents(struct global *g, size_t limit, struct out *out)
{
    struct incident *i, *next;
    size_t done = 0;

    for (i = incident_first(g); i != NULL; i = next) {
        bool expired = node_now(g).wall_ms - i->resolved_wall_ms > node_config(g)->retention_ms;

        next = incident_next(i);
        if (i->facts.resolved && (expired || must_evict(g, i, limit)) && !has_firing(i)) {
            if (!expired)
                note_eviction(g, i, out);
            incident_forget(g, i, out);
            if (++done == PURGE_BATCH)
                return false;
        }
    }
    return true;
}

static bool is_past_retention(const struct global *g, const struct report *report)
{
    if (node_now(g).wall_ms - report->changed_wall_ms <= node_config(g)->retention_ms)
        return false;
    return !report_is_firing_elsewhere(report) && !report_is_in_gap(g, report->incident, report);
}

/* Deletes the resolved reports of firing incidents when their retention ends, because an incident
 * can stay open indefinitely. Returns false if it stopped at the batch limit. */
static bool forget_old_reports(struct global *g, struct out *out)
{
    size_t done = 0;

    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        struct report *report, *next;

        if (!has_firing(i))
            continue;
        TAILQ_FOREACH_SAFE (report, &i->reports, incident_link, next) {
            if (!is_past_retention(g, report))
                continue;
            incident_drop_report(g, report, out);
            if (++done == PURGE_REPORTS_BATCH)
                return false;
        }
    }
    return true;
}

/* Evicts resolved incidents when the table is over its limit. A search may scan all incidents, so
 * it must not run for every new incident. It therefore frees a batch at a time, and if that
 * fails, it waits until the table has grown by 1/64. */
static void make_room(struct global *g, struct out *out)
{
    struct retention *t = node_modules(g)->retention;
    size_t limit = node_context(g)->limits.incidents_max, batch = limit / 64;

    if (incident_count(g) <= limit || incident_count(g) <= t->retry_above_n ||
        incident_count(g) == node_modules(g)->lifecycle->open_n)
        return;
    t->retry_above_n = forget_incidents(g, limit - batch, out) && incident_count(g) > limit
                           ? incident_count(g) + batch
                           : 0;
}

int64_t incidents_purge(struct global *g, struct out *out)
{
    struct retention *t = node_modules(g)->retention;

    purge_reports(g, out);
    make_room(g, out);
    if (node_now(g).mono_ms < t->purge_mono_ms)
        return t->purge_mono_ms;
    t->retry_above_n = 0;
    if (!forget_incidents(g, node_context(g)->limits.incidents_max, out) ||
        !forget_old_reports(g, out))
        return t->purge_mono_ms = node_now(g).mono_ms + MS_PER_S;
    t->purge_mono_ms = node_now(g).mono_ms + PURGE_EVERY_MS;
    incidents_purge_by(g, mirror_kinds_expire(g, out));
    recovery_buffer_purge(g);
    if (!node_context(g)->dry_run || ++t->purges % DRY_RUN_PURGES_PER_SCAN == 0) {
        dedups_purge(g, out);
        report_tombstones_purge(g, out);
    }
    return t->purge_mono_ms;
}

void incidents_purge_by(struct global *g, int64_t at_mono_ms)
{
    struct retention *t = node_modules(g)->retention;

    t->purge_mono_ms = min_i64(t->purge_mono_ms, at_mono_ms);
}

void incident_free_all(struct global *g)
{
    struct incident *i;

    while ((i = incident_first(g)) != NULL) {
        pages_drop(g, i, NULL, NULL);
        followups_cancel(g, i, NULL);
        throttle_forget(g, i);
        incident_unlink(g, i);
        incident_free(i);
    }
}
