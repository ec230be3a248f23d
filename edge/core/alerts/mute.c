#include "edge/core/alerts/mute.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/api/alert_status.h"
#include "common/core/escalation/stale_state.h"
#include "common/core/group/groups.h"
#include "common/core/integrations/integration.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/mute/silence_row.h"
#include "common/core/notify/nflog.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/hooks.h"
#include "edge/core/alerts/lingering_sources.h"
#include "edge/core/alerts/suppression_changes.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"

#include <errno.h>
#include <stdlib.h>

enum mute_stage { MUTE_INHIBITION, MUTE_ACTIVE_TIME, MUTE_MUTE_TIME, MUTE_SILENCE, MUTE_STAGES };

struct edge_mute {
    struct silence_set *silences;
    struct inhibit *inhibit; /* built from the active configuration */
    uint64_t silences_txn;   /* the newest transaction that writes a silence */
    struct {
        /* Keys of restored silences that are past their retention. edge_mute_start deletes their
         * rows. */
        char **v;
        size_t n, cap;
    } stale;
    struct {
        struct arena *arena;
        struct str *ids; /* silences that have been deleted in the meantime are skipped */
        size_t n, next;
    } unwritten; /* silences that must be written again */
    /* number of alerts suppressed by each stage, summed over all flushes */
    uint64_t suppressed[MUTE_STAGES];
    uint64_t verdicts; /* Changes whenever the inhibition sources or the muted groups change. */
    uint64_t queries;  /* number of silence lookups by labels, by ID or for a list */
};

struct edge_mute *edge_mute_new(const struct edge_options *o)
{
    struct edge_mute *m = xcalloc(1, sizeof(*m));

    m->silences =
        silence_set_new((struct silence_options){.silences_max = o->silences_max,
                                                 .silence_bytes_max = o->silence_bytes_max,
                                                 .retention_ms = o->retention_ms,
                                                 .classic_names = o->matchers == MATCHER_CLASSIC});
    return m;
}

static void forget_stale(struct edge_mute *m)
{
    VEC_EACH (&m->stale, char *, key)
        free(*key);
    VEC_CLEAR(&m->stale);
}

static void clear_unwritten(struct edge_mute *m)
{
    arena_free(m->unwritten.arena);
    memset(&m->unwritten, 0, sizeof(m->unwritten));
}

void edge_mute_free(struct edge_mute *m)
{
    if (m == NULL)
        return;
    forget_stale(m);
    clear_unwritten(m);
    silence_set_free(m->silences);
    inhibit_free(m->inhibit);
    free(m);
}

struct silence_set *edge_silence_set(const struct edge *e)
{
    return edge_modules(e)->mute->silences;
}

struct inhibit *edge_inhibit(const struct edge *e)
{
    return edge_modules(e)->mute->inhibit;
}

uint64_t edge_mute_version(const struct edge *e)
{
    return edge_modules(e)->mute->verdicts;
}

void edge_mute_count_query(struct edge *e)
{
    edge_modules(e)->mute->queries++;
}

/* ---- inhibition ---- */

static bool put_source(struct edge *e, uint64_t origin, uint64_t fp, struct labels l,
                       struct arena *scratch)
{
    struct edge_mute *mute = edge_modules(e)->mute;

    if (!inhibit_put(mute->inhibit, origin, fp, l))
        return false;
    mute->verdicts++;
    lingering_drop(e, origin, fp);
    edge_suppress_source(e, mute->inhibit, origin, fp, l, scratch);
    return true;
}

static bool drop_source(struct edge *e, uint64_t origin, uint64_t fp, struct labels l,
                        struct arena *scratch)
{
    struct edge_mute *mute = edge_modules(e)->mute;

    edge_suppress_source(e, mute->inhibit, origin, fp, l, scratch);
    if (!inhibit_drop(mute->inhibit, origin, fp))
        return false;
    mute->verdicts++;
    return true;
}

void edge_mute_config(struct edge *e, struct now now)
{
    struct edge_mute *mute = edge_modules(e)->mute;
    const struct am_config *am = edge_config(e)->am;
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    inhibit_free(mute->inhibit);
    mute->inhibit = inhibit_new(am->inhibit_rules, am->inhibit_rules_n);
    lingering_config(e);
    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        a->is_source = false;
        edge_mute_alert(e, a, now, scratch);
        arena_reset(scratch);
    }
}

/* Returns from when the end of an alert counts for M5, or INT64_MIN if that has not changed. */
static int64_t source_ends_mono(const struct edge *e, const struct alert *a, struct now now)
{
    if (a->has_reports)
        return doubt_ends_mono(e, a);
    if (a->is_source)
        return now.mono_ms;
    /* After a restart, only the end time shows when the alert resolved. */
    return !edge_is_started(e) && a->ends_wall_ms <= now.wall_ms
               ? now.mono_ms - (now.wall_ms - a->ends_wall_ms)
               : INT64_MIN;
}

static void end_source(struct edge *e, struct alert *a, struct now now, struct arena *scratch)
{
    int64_t until_ms = source_ends_mono(e, a, now) + INHIBITION_LINGER_MS;
    struct labels l = alert_labels(a, scratch);

    a->is_source = false;
    if (until_ms > now.mono_ms)
        lingering_put(e, INHIBIT_ORIGIN_LOCAL, a->fp, l, until_ms);
    if (drop_source(e, INHIBIT_ORIGIN_LOCAL, a->fp, l, scratch))
        edge_alert_hooks(e)->on_source_ended(e, a->fp);
}

void edge_mute_alert(struct edge *e, struct alert *a, struct now now, struct arena *scratch)
{
    if (!a->firing)
        edge_suppress_ended(e, a->fp);
    if (edge_config(e)->am->inhibit_rules_n == 0)
        return;
    if (!a->firing || a->lapsed) {
        end_source(e, a, now, scratch);
    } else if (put_source(e, INHIBIT_ORIGIN_LOCAL, a->fp, alert_labels(a, scratch), scratch)) {
        a->is_source = true;
        edge_alert_hooks(e)->on_source_begun(e, a, scratch);
    }
}

void edge_mute_put_remote_source(struct edge *e, uint64_t origin, uint64_t fp, struct labels l)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    (void)put_source(e, origin, fp, l, scratch);
}

void edge_mute_drop_remote_source(struct edge *e, uint64_t origin, uint64_t fp, struct labels l)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    (void)drop_source(e, origin, fp, l, scratch);
}

/* ---- storing silences ---- */

int edge_mute_restore(struct edge *e, struct str key, struct str value, struct now now,
                      struct err *err)
{
    struct edge_mute *mute = edge_modules(e)->mute;
    struct arena *scratch CLEARED_ARENA = arena_new(KIB(1)); /* enough for most silences */
    struct silence s;
    int r;

    silence_set_prefetch(mute->silences, key);
    r = silence_row_parse(value, scratch, &s, err);
    if (r == 0 && !str_eq(s.id, key))
        r = err_set(err, -EINVAL, "the record key does not match the silence ID");
    if (r == 0) {
        enum silence_merge merged = silence_set_merge(mute->silences, &s, now, err);

        if (merged == SILENCE_GONE)
            *VEC_PUSH(&mute->stale) = xstrndup(key.p, key.n);
        else if (merged == SILENCE_FULL)
            r = err_set(err, -ENOSPC, "too many silences");
        else if (merged != SILENCE_MERGED)
            r = -EINVAL;
    }
    return r;
}

void edge_mute_start(struct edge *e, struct out *out)
{
    struct edge_mute *mute = edge_modules(e)->mute;

    VEC_EACH (&mute->stale, char *, key)
        out_delete(out, EDGE_ROW_SILENCE, str_from(*key));
    forget_stale(mute);
}

void edge_mute_put_silence(struct edge *e, const struct silence *s, struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;

    silence_row_add(&b, s);
    out_put(out, EDGE_ROW_SILENCE, s->id, buf_str(&b));
    edge_modules(e)->mute->silences_txn = out_txn(out);
}

uint64_t edge_mute_silences_txn(const struct edge *e)
{
    return edge_modules(e)->mute->silences_txn;
}

void edge_mute_record_silence(const struct silence *s, const char *change, struct str by,
                              struct out *out)
{
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_SILENCE,
                                         .what = s->id,
                                         .cause = str_from(change),
                                         .target = by});
}

enum silence_merge edge_mute_merge_silence(struct edge *e, const struct silence *s, struct now now,
                                           struct out *out, struct err *err)
{
    struct edge_mute *mute = edge_modules(e)->mute;
    const struct silence *old = silence_set_find_stored(mute->silences, s->id);
    bool existed = old != NULL, was_expired = existed && silence_state(old, now) == SILENCE_EXPIRED;
    int64_t latest_end_ms = existed ? old->latest_end_wall_ms : 0;
    enum silence_merge merged = silence_set_merge(mute->silences, s, now, err);
    bool is_expired;

    if (existed && merged == SILENCE_OLD && old->latest_end_wall_ms > latest_end_ms)
        edge_mute_put_silence(e, old, out);
    if (merged != SILENCE_MERGED)
        return merged;
    s = silence_set_find_stored(mute->silences, s->id);
    is_expired = silence_state(s, now) == SILENCE_EXPIRED;
    edge_mute_put_silence(e, s, out);
    if (!is_expired || !was_expired)
        edge_mute_record_silence(s,
                                 is_expired ? "expired"
                                 : existed  ? "changed"
                                            : "made",
                                 STR_EMPTY, out);
    return merged;
}

void edge_mute_touch_all(struct edge *e, struct now now, struct arena *scratch)
{
    static const struct silence_query all = {.states = BIT(SILENCE_PENDING) | BIT(SILENCE_ACTIVE) |
                                                       BIT(SILENCE_EXPIRED),
                                             .with_tombstones = true};
    struct edge_mute *m = edge_modules(e)->mute;
    const struct silence *const *v;
    size_t n = silence_set_query(m->silences, &all, now, scratch, &v);

    clear_unwritten(m);
    m->unwritten.arena = arena_new(0);
    m->unwritten.ids = ARENA_ARRAY(m->unwritten.arena, struct str, n);
    for (size_t i = 0; i < n; i++)
        m->unwritten.ids[i] = arena_str(m->unwritten.arena, v[i]->id);
    m->unwritten.n = n;
}

bool edge_mute_write(struct edge *e, size_t bytes_max, struct out *out)
{
    struct edge_mute *m = edge_modules(e)->mute;
    uint64_t end = out_row_bytes(out) + bytes_max;

    while (m->unwritten.next < m->unwritten.n) {
        const struct silence *s =
            silence_set_find_stored(m->silences, m->unwritten.ids[m->unwritten.next]);

        if (out_row_bytes(out) >= end)
            return false;
        if (s != NULL)
            edge_mute_put_silence(e, s, out);
        m->unwritten.next++;
    }
    clear_unwritten(m);
    return true;
}

size_t edge_mute_unwritten(const struct edge *e)
{
    const struct edge_mute *mute = edge_modules(e)->mute;

    return mute->unwritten.n - mute->unwritten.next;
}

/* ---- timers ---- */

static void on_silence_deleted(const struct silence *s, void *arg)
{
    out_delete(arg, EDGE_ROW_SILENCE, s->id);
}

void edge_mute_tick(struct edge *e, struct now now, struct out *out)
{
    size_t dropped =
        silence_set_tick(edge_modules(e)->mute->silences, now, on_silence_deleted, out);

    if (dropped > 0)
        OUT_LOG(out, LOG_WARN, "silence", SILENCE_TOMBSTONES_WARNING, KV("silences", dropped));
}

int64_t edge_mute_next_ms(const struct edge *e, struct now now)
{
    int64_t wall = silence_set_next_wall_ms(edge_modules(e)->mute->silences);

    return wall == TIME_NEVER ? TIME_NEVER : now.mono_ms + max_i64(wall - now.wall_ms, 0);
}

/* ---- flush stages ---- */

static const char *const stage_reasons[MUTE_STAGES] = {[MUTE_INHIBITION] = "inhibition",
                                                       [MUTE_ACTIVE_TIME] = "active_time_interval",
                                                       [MUTE_MUTE_TIME] = "mute_time_interval",
                                                       [MUTE_SILENCE] = "silence"};

static void suppress(struct edge *e, struct flush *f, size_t i, enum mute_stage stage,
                     struct str cause, struct out *out)
{
    const struct alert *a = f->v[i].group_alert->alert;
    struct arena *scratch = out_arena(out);

    f->v[i].muted = true;
    f->v[i].resolved_pending = edge_options(e)->keep_muted_resolved && f->v[i].resolved &&
                               edge_needs_resolved_notification(e, group_route(f->group),
                                                                alert_labels(a, scratch), scratch);
    if (!f->v[i].resolved && stage != MUTE_INHIBITION)
        edge_suppress_muted(e, a, scratch);
    edge_modules(e)->mute->suppressed[stage]++;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_SUPPRESSED,
                                         .fp = a->fp,
                                         .ver = (uint64_t)a->changed_state_mono_ms,
                                         .what = group_key(f->group),
                                         .target = group_route(f->group)->receiver->name,
                                         .reason = str_from(stage_reasons[stage]),
                                         .cause = cause});
}

static size_t inhibition_stage(struct edge *e, struct flush *f, struct out *out)
{
    struct arena *a = out_arena(out);
    size_t left = 0;

    for (size_t i = 0; i < f->n; i++) {
        struct inhibit_result v;

        if (f->v[i].muted)
            continue;
        if (inhibit_decide(edge_modules(e)->mute->inhibit,
                           alert_labels(f->v[i].group_alert->alert, a), &v))
            suppress(e, f, i, MUTE_INHIBITION,
                     arena_fmt(a, "inhibited:%016llx", (unsigned long long)v.source_fp), out);
        else
            left++;
    }
    return left;
}

static size_t silence_stage(struct edge *e, struct flush *f, struct now now, struct out *out)
{
    struct edge_mute *mute = edge_modules(e)->mute;
    struct arena *a = out_arena(out);
    const struct silence *const *by;
    size_t left = 0;

    for (size_t i = 0; i < f->n; i++) {
        if (f->v[i].muted)
            continue;
        mute->queries++;
        if (silence_set_match(mute->silences, alert_labels(f->v[i].group_alert->alert, a), now, a,
                              &by) > 0)
            suppress(e, f, i, MUTE_SILENCE, arena_fmt(a, "silence:" STR_FMT, STR_ARG(by[0]->id)),
                     out);
        else
            left++;
    }
    return left;
}

/* Applies time intervals to the flush, and returns whether they mute the whole group at the time of
 * the flush. The names of the muting intervals are saved in the group, for the API. */
static bool interval_stage(struct edge *e, struct flush *f, enum mute_stage stage,
                           struct interval_use use, struct out *out)
{
    struct arena *a = out_arena(out);
    struct str_list names = {0};
    bool muted = interval_mutes(&use, f->at.wall_ms, edge_options(e)->zones, a, &names);

    group_set_muted_by(f->group, names.v, muted ? names.n : 0);
    for (size_t i = 0; muted && i < f->n; i++) {
        if (!f->v[i].muted)
            suppress(e, f, i, stage,
                     arena_fmt(a, "muted:" STR_FMT, STR_ARG(names.n > 0 ? names.v[0] : STR_EMPTY)),
                     out);
    }
    return muted;
}

static bool is_resolved_and_muted(const struct flush_item *item)
{
    return item->group_alert != NULL && item->muted && item->resolved;
}

/* Sorted notification log hashes of alerts that resolved while muted. Those in `owed` still need a
 * resolved notification, and those in `waived` do not. */
struct resolved_hashes {
    uint64_t *owed, *waived;
    size_t owed_n, waived_n;
};

static void record_resolves(struct edge *e, struct str group, const struct receiver *receiver,
                            const struct resolved_hashes *resolved_hashes)
{
    struct buf key CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < receiver->n; i++) {
        buf_reset(&key);
        nflog_add_key(&key, group, receiver->name, receiver->v[i].integration->name,
                      receiver->v[i].index);
        nflog_mark_uncertain(edge_nflog(e), buf_str(&key), resolved_hashes->owed,
                             resolved_hashes->owed_n);
        nflog_waive(edge_nflog(e), buf_str(&key), resolved_hashes->waived,
                    resolved_hashes->waived_n);
    }
}

/* Records in the notification log the alerts that resolved while muted. If such an alert fires
 * again, however soon, its receivers must be notified again. The resolution itself is sent only
 * with --alerts.keep-muted-resolved. */
static void record_muted_resolves(struct edge *e, const struct flush *f)
{
    const struct receiver *r = group_route(f->group)->receiver;
    const struct fallback *fallback = edge_config_fallback(edge_config(e), r);
    struct resolved_hashes resolved_hashes = {0};
    struct arena *a CLEARED_ARENA = NULL;
    size_t n = 0;

    for (size_t i = 0; i < f->n; i++)
        n += is_resolved_and_muted(&f->v[i]);
    if (n == 0)
        return;
    a = arena_new(0);
    resolved_hashes.owed = ARENA_ARRAY(a, uint64_t, n);
    resolved_hashes.waived = ARENA_ARRAY(a, uint64_t, n);
    for (size_t i = 0; i < f->n; i++) {
        if (!is_resolved_and_muted(&f->v[i]))
            continue;
        if (f->v[i].resolved_pending)
            resolved_hashes.owed[resolved_hashes.owed_n++] =
                alert_xxh64(f->v[i].group_alert->alert, a);
        else
            resolved_hashes.waived[resolved_hashes.waived_n++] =
                alert_xxh64(f->v[i].group_alert->alert, a);
    }
    qsort(resolved_hashes.owed, resolved_hashes.owed_n, sizeof(uint64_t), order_by_u64);
    qsort(resolved_hashes.waived, resolved_hashes.waived_n, sizeof(uint64_t), order_by_u64);
    record_resolves(e, group_key(f->group), r, &resolved_hashes);
    if (fallback != NULL)
        record_resolves(e, group_key(f->group), fallback->to, &resolved_hashes);
}

/* Returns a hash of the group and the time intervals that mute it, or 0 if none does. The
 * `verdicts` value includes the sum of these hashes over all groups. */
static uint64_t muted_digest(const struct group *group)
{
    struct str_list by = group_muted_by(group);
    uint64_t h = group_serial(group);

    for (size_t i = 0; i < by.n; i++)
        h = hash_mix(h, xxh64(by.v[i].p, by.v[i].n, 0));
    return by.n > 0 ? h : 0;
}

/* The stages run in Alertmanager's order, which is visible in the suppression counters. Each stage
 * sees only the alerts that the earlier stages have not muted. */
bool edge_mute_flush(struct edge *e, struct flush *f, struct now now, struct out *out)
{
    const struct interval_use *use = &group_route(f->group)->intervals;
    uint64_t muted = muted_digest(f->group);
    bool left;

    /* First remove the alerts that are held back because no sender has repeated them since the edge
     * was down. The muting stages must not count those. */
    edge_unrefreshed_flush(e, f);
    left = inhibition_stage(e, f, out) > 0 &&
           !interval_stage(e, f, MUTE_ACTIVE_TIME,
                           (struct interval_use){.active = use->active, .active_n = use->active_n},
                           out) &&
           !interval_stage(e, f, MUTE_MUTE_TIME,
                           (struct interval_use){.mute = use->mute, .mute_n = use->mute_n}, out) &&
           silence_stage(e, f, now, out) > 0;

    edge_modules(e)->mute->verdicts += muted_digest(f->group) - muted;
    groups_mark(edge_groups(e), f);
    record_muted_resolves(e, f);
    return left;
}

/* ---- queries ---- */

void edge_alert_status(void *arg, const struct alert *a, struct now now, struct arena *arena,
                       struct alert_status *ret)
{
    struct edge *e = arg;
    struct edge_mute *mute = edge_modules(e)->mute;
    struct labels l = alert_labels(a, arena);
    const struct silence *const *by;
    struct inhibit_result v;
    struct str *ids, *fps;

    *ret = (struct alert_status){0};
    if (inhibit_decide(mute->inhibit, l, &v)) {
        fps = ARENA_NEW(arena, struct str);
        *fps = arena_fmt(arena, "%016llx", (unsigned long long)v.source_fp);
        ret->inhibited_by = fps;
        ret->inhibited_by_n = 1;
    }
    mute->queries++;
    ret->silenced_by_n = silence_set_match(mute->silences, l, now, arena, &by);
    ids = ARENA_ARRAY(arena, struct str, ret->silenced_by_n);
    for (size_t i = 0; i < ret->silenced_by_n; i++)
        ids[i] = by[i]->id;
    ret->silenced_by = ids;
    ret->suppressed = ret->silenced_by_n > 0 || ret->inhibited_by_n > 0;
}

void edge_mute_metrics(const struct edge *e, struct metrics *m, struct now now)
{
    const struct edge_mute *mute = edge_modules(e)->mute;
    struct silence_stats s = silence_set_stats(mute->silences, now);
    struct inhibit_stats ih = inhibit_stats(mute->inhibit);
    int64_t stored = 0;

    metrics_family(m, "alertmanager_notifications_suppressed_total", "counter",
                   "The total number of notifications suppressed for being silenced, inhibited, "
                   "outside of active time intervals or within muted time intervals.");
    for (size_t i = 0; i < MUTE_STAGES; i++)
        metrics_labeled(m, "alertmanager_notifications_suppressed_total", "reason",
                        stage_reasons[i], mute->suppressed[i]);
    metrics_family(m, "alertmanager_silences", "gauge", "How many silences by state.");
    for (size_t i = 0; i < ARRAY_SIZE(s.by_state); i++)
        metrics_labeled(m, "alertmanager_silences", "state",
                        silence_state_text((enum silence_state)i), s.by_state[i]);
    for (size_t i = 0; i < ARRAY_SIZE(s.by_state); i++)
        stored += (int64_t)s.by_state[i];
    metrics_gauge(m, "alertmanager_silences_state_size", "Number of silences stored.", stored);
    metrics_gauge(
        m, "alertmanager_silences_matcher_index_size",
        "Number of silences with compiled matchers. Always equal to the number of stored silences.",
        stored);
    metrics_counter(m, "alertmanager_silences_queries_total",
                    "How many silence queries were received.", mute->queries);
    metrics_gauge(m, "alertmanager_inhibition_rules", "Number of configured inhibition rules.",
                  (int64_t)edge_config(e)->am->inhibit_rules_n);
    metrics_counter(m, "tocsin_silence_tombstones_dropped_total",
                    "Total number of ended silences that were forgotten before their original end "
                    "because the limit was reached.",
                    s.tombstones_dropped);
    metrics_gauge(m, "tocsin_silences_unkeyed",
                  "Number of silence matcher sets that cannot be indexed and must be checked "
                  "against every alert.",
                  (int64_t)s.unkeyed);
    metrics_gauge(m, "tocsin_inhibition_sources",
                  "Number of firing alerts that match the source matchers of an inhibition rule, "
                  "counted once per rule. Includes alerts shared by peers.",
                  (int64_t)ih.sources);
    metrics_gauge(m, "tocsin_inhibition_rules_unkeyed",
                  "Number of inhibition rules whose target matchers cannot be indexed and must be "
                  "checked against every alert.",
                  (int64_t)ih.unkeyed);
    metrics_counter(m, "tocsin_inhibition_sources_refused_total",
                    "Total number of alerts that could not inhibit other alerts because the limit "
                    "on inhibiting alerts was reached.",
                    ih.rejected + inhibit_stats(lingering_inhibit(e)).rejected);
}

uint64_t edge_mute_digest(const struct edge *e)
{
    const struct edge_mute *mute = edge_modules(e)->mute;
    uint64_t h = silence_set_digest(mute->silences);

    return mute->inhibit != NULL ? hash_mix(h, inhibit_digest(mute->inhibit)) : h;
}
