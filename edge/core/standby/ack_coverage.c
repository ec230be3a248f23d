#include "edge/core/standby/ack_coverage.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/alert_set.h"
#include "edge/core/standby/standby_internal.h"

static uint64_t firing_id(const struct standby_firing *f)
{
    return standby_firing_id(f->fp, f->last_starts_wall_ms);
}

/* ---- new answers ---- */

void standby_ack_renew(struct standby_incident *i, struct now now)
{
    bool has_ended = standby_ack_ends_mono(i) <= now.mono_ms;

    i->covered.n = i->refired.n = 0;
    i->reopened_mono_ms = 0;
    i->ack_timed_out = i->covers_by_time = false;
    firing_set_clear(&i->answered);
    if (has_ended)
        i->covered_at_peers.n = 0;
    STANDBY_EACH_FIRING (i, f) {
        f->covered &= !has_ended;
        f->returned = f->lapsed = false;
        if (f->covered)
            (void)standby_alert_set_add_id(&i->covered, firing_id(f), now);
    }
}

/* Describes a new answer for global nodes and older edges. A global node applies `seq` to alerts
 * with other standby IDs too, so it is set only if there are too many firings to record one by one.
 */
static void summarize(const struct edge *e, struct standby_incident *i, struct now now)
{
    uint64_t last = 0, limit = UINT64_MAX;
    size_t n = 0;

    STANDBY_EACH_FIRING (i, f) {
        if (f->ended)
            continue;
        standby_ack_review_firing(e, i, f, NULL, now);
        n += f->covered;
        if (f->covered && f->epoch == i->r.ack.epoch && f->last > last)
            last = f->last;
        if (!f->covered && f->first <= limit)
            limit = f->first - 1;
    }
    i->r.ack.seq = n <= CURSOR_WINDOWS_MAX ? 0 : last < limit ? last : limit;
    if (limit == UINT64_MAX && !i->covers_by_time) {
        i->r.covered_wall_ms = now.wall_ms;
        i->covered_mono_ms = now.mono_ms;
    }
}

void standby_ack_cover_named(const struct edge *e, struct standby_incident *i,
                             const struct firing_set *named, struct now now)
{
    (void)firing_set_merge(&i->answered, named);
    summarize(e, i, now);
}

void standby_ack_cover_known(const struct edge *e, struct standby_incident *i, struct now now)
{
    STANDBY_EACH_FIRING (i, f)
        f->covered |= !f->ended;
    /* The edge may know the firings only from a peer's page. */
    if (i->firing.n == 0 && i->messages.n > 0)
        (void)firing_set_merge(&i->answered, &i->messages.v[i->messages.n - 1].firings);
    summarize(e, i, now);
}

void standby_ack_cover_last_step(const struct edge *e, struct standby_incident *i, struct now now)
{
    i->covers_by_time = true;
    i->covered_mono_ms =
        i->r.steps > 0 ? min_i64(i->step_mono_ms + SAME_BURST_MS, now.mono_ms) : now.mono_ms;
    i->r.covered_wall_ms = now.wall_ms - (now.mono_ms - i->covered_mono_ms);
    summarize(e, i, now);
}

/* ---- matching the reports of the edges ---- */

static int fp_cmp(const void *a, const void *b)
{
    return (*(const uint64_t *)a > *(const uint64_t *)b) -
           (*(const uint64_t *)a < *(const uint64_t *)b);
}

static bool is_covered_at_peer(const struct standby_incident *i, uint64_t fp)
{
    return i->covered_at_peers.n > 0 &&
           bsearch(&fp, i->covered_at_peers.v, i->covered_at_peers.n, sizeof(fp), fp_cmp) != NULL;
}

/* A sender may use a startsAt again, so a firing that arrives long after the answer is new. A peer
 * may have missed a resolve, so its list covers no firing that began after the answer, unless the
 * startsAt is the same. */
static bool is_answered(const struct edge *e, struct standby_incident *i,
                        const struct standby_firing *f, const struct alert *a)
{
    struct firing firing = standby_firing_identity(e, f);

    if (standby_firing_is_later(e, f, &i->answered))
        return false;
    return (firing_set_has(&i->answered, &firing) &&
            f->since_mono_ms <= i->ack_mono_ms + STANDBY_ALERT_RESEND_MS) ||
           (is_covered_at_peer(i, f->fp) && f->since_mono_ms <= i->ack_mono_ms) ||
           (a != NULL && firing.last_starts_wall_ms != 0 &&
            standby_alert_set_has(&i->covered, a, f->since_mono_ms)) ||
           (i->covers_by_time && f->since_mono_ms <= i->covered_mono_ms);
}

void standby_ack_review_firing(const struct edge *e, struct standby_incident *i,
                               struct standby_firing *f, const struct alert *a, struct now now)
{
    if (!f->covered && !f->lapsed && !i->ack_timed_out && i->r.ack.id[0] != '\0' &&
        is_answered(e, i, f, a)) {
        f->covered = i->coverage_grew = true;
        f->returned = false;
    }
    if (!f->covered) {
        /* The firing must not inherit the ID of an earlier one with the same startsAt. */
        if (f->lapsed)
            i->firings_changed |= standby_alert_set_remove_id(&i->covered, firing_id(f));
    } else if (!f->returned && !i->ack_timed_out) {
        i->coverage_grew |= standby_alert_set_add_id(&i->covered, firing_id(f), now);
        if (a != NULL && a->starts_wall_ms != f->last_starts_wall_ms)
            i->coverage_grew |= standby_alert_set_add(&i->covered, a, now);
    }
}

void standby_ack_write(struct json_writer *w, const struct standby_incident *i)
{
    size_t n = 0;

    if (i->r.ack.id[0] == '\0' || i->covers_by_time)
        return;
    firing_set_write_listed(w, "ack_episodes", &i->answered);
    if (i->answered.rows.n > 0)
        stream_cursors_write(w, "ack_rows", &i->answered.rows);
    json_key_array(w, "ack_alerts");
    STANDBY_EACH_FIRING (i, f) {
        if (f->covered && !f->ended && n++ < STANDBY_FIRINGS_MAX)
            json_add_hex(w, f->fp);
    }
    json_close_array(w);
}

bool standby_ack_merge(struct standby_incident *i, const struct json_view *record, bool is_new)
{
    const struct json_view *episodes = NULL, *rows = NULL, *alerts = NULL;
    size_t before = i->covered_at_peers.n;

    if (JSON_GET(record, NULL, INTO_OBJECT("ack_episodes", &episodes),
                 INTO_OBJECT("ack_rows", &rows), INTO_ARRAY("ack_alerts", &alerts)) < 0)
        return false;
    if (is_new) {
        i->covers_by_time = episodes == NULL;
        firing_set_read_listed(episodes, &i->answered);
        stream_cursors_read(rows, &i->answered.rows);
    }
    JSON_VIEW_EACH (alerts, it) {
        const struct standby_firing *f;
        uint64_t fp;

        if (!json_view_is(it, JSON_STRING) || !str_to_hex_u64(it->text, &fp))
            continue;
        f = standby_firing_find(i, fp);
        if ((f == NULL || !f->covered) && i->covered_at_peers.n < STANDBY_FIRINGS_MAX)
            *VEC_PUSH(&i->covered_at_peers) = fp;
    }
    if (i->covered_at_peers.n == before)
        return false;
    qsort(i->covered_at_peers.v, i->covered_at_peers.n, sizeof(uint64_t), fp_cmp);
    return true;
}

/* ---- the end of an answer ---- */

int64_t standby_ack_ends_mono(const struct standby_incident *i)
{
    return i->r.ack.id[0] != '\0' && i->r.ack.timeout_ms > 0 ? i->ack_mono_ms + i->r.ack.timeout_ms
                                                             : TIME_NEVER;
}

/* A step shortly before the timeout counts as a step after it, because the edges see the timeout at
 * slightly different moments. */
bool standby_is_restarting(const struct standby_incident *i)
{
    return (i->ack_timed_out &&
            i->step_mono_ms < standby_ack_ends_mono(i) - STANDBY_PROPAGATION_MS) ||
           (i->restart_mono_ms != 0 &&
            i->step_mono_ms < i->restart_mono_ms - STANDBY_PROPAGATION_MS);
}

int64_t standby_ack_timeout_ms(const struct edge *e, const struct standby *s, const char *id)
{
    int64_t ms = standby_global_ack_timeout_ms(s->global_state, id);

    return ms >= 0 ? ms : edge_config(e)->federation->standby.ack_timeout_ms;
}

void standby_ack_clear(struct standby_incident *i)
{
    i->r.ack = (struct standby_ack){0};
    i->r.covered_wall_ms = 0;
    i->ack_timed_out = false;
    i->ack_mono_ms = i->covered_mono_ms = STANDBY_LONG_AGO;
    i->reopened_mono_ms = 0;
    i->covered.n = i->refired.n = i->covered_at_peers.n = 0;
    firing_set_clear(&i->answered);
    STANDBY_EACH_FIRING (i, f)
        standby_firing_lapse(i, f);
}

void standby_ack_follow_global_snooze(const struct standby *s, struct standby_incident *i)
{
    int64_t ends_ms;

    if (i->r.ack.id[0] == '\0')
        return;
    ends_ms = standby_global_snooze_ends_mono(s->global_state, i->r.id, &i->r.ack, i->ack_mono_ms);
    if (ends_ms == TIME_NEVER)
        return;
    i->r.ack.snoozed = true;
    i->r.ack.timeout_ms = ends_ms - i->ack_mono_ms;
}
