#include "edge/core/standby/firings.h"

#include "common/base/json/json_fields.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/stale_state.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/uplink.h"

struct standby_firing *standby_firing_find(const struct standby_incident *i, uint64_t fp)
{
    struct standby_firing *f;

    HASH_FIND(hh, i->firings, &fp, sizeof(fp), f);
    return f;
}

static struct standby_firing *add(struct standby_incident *i, const struct standby_firing *from)
{
    struct standby_firing *f = xmalloc(sizeof(*f));

    *f = *from;
    f->joined_mono_ms = STANDBY_LONG_AGO;
    HASH_ADD(hh, i->firings, fp, sizeof(f->fp), f);
    return f;
}

static void drop(struct standby_incident *i, struct standby_firing *f)
{
    HASH_DEL(i->firings, f);
    free(f);
}

void standby_firings_clear(struct standby_incident *i)
{
    while (i->firings != NULL)
        drop(i, i->firings);
}

/* ---- beginning and ending firings ---- */

void standby_firing_lapse(struct standby_incident *i, struct standby_firing *f)
{
    i->firings_changed |= f->covered;
    f->lapsed |= f->covered;
    f->covered = false;
}

/* A snooze covers later firings of the same alert in the same incident (M3). */
static void end_coverage(struct standby_incident *i, struct standby_firing *f,
                         bool is_same_incident)
{
    if (!is_same_incident || ack_list_snooze(&i->facts.shared.acks) == NULL)
        standby_firing_lapse(i, f);
}

static void end(struct standby_incident *i, struct standby_firing *f, bool is_same_incident)
{
    i->firings_changed |= !f->ended;
    f->ended = true;
    end_coverage(i, f, is_same_incident);
}

/* Ends all firings if the resolved notification was due at `mono_ms`. A bystander keeps firing, and
 * loses only its answer. */
static void end_if_notified(const struct edge *e, struct standby_incident *i, int64_t mono_ms)
{
    if (i->resolved_mono_ms == 0 || mono_ms < i->ends_mono_ms)
        return;
    STANDBY_EACH_FIRING (i, f) {
        bool is_same_incident = mono_ms - i->resolved_mono_ms < edge_standby(e)->reopen_ms;

        if (!f->bystander)
            end(i, f, is_same_incident);
        else if (!i->shows_bystanders)
            end_coverage(i, f, is_same_incident);
    }
}

/* After a restart, the edge does not know whether other alerts kept the incident open in a gap. */
static bool continues(const struct standby_incident *i, const struct standby_firing *f,
                      uint64_t epoch, const struct spool_row *row)
{
    if (f->epoch != epoch)
        return f->resolved_mono_ms == 0 && f->last_starts_wall_ms == row->starts_wall_ms;
    return f->last >= (i->restored ? row->chain.unbroken_episode : row->chain.first_episode);
}

static void begin(struct standby_firing *f, const struct spool_row *row)
{
    bool follows_previous = f->last != 0 || row->seq == 0;

    f->previous_starts_wall_ms = f->last_starts_wall_ms;
    f->first = follows_previous ? row->episode : row->chain.unbroken_episode;
    f->first_starts_wall_ms =
        follows_previous ? row->starts_wall_ms : row->chain.unbroken_starts_wall_ms;
    f->since_mono_ms = follows_previous ? row->first_seen_mono_ms : row->chain.steady_mono_ms;
    f->ended = false;
}

struct standby_firing *standby_firing_observe(const struct edge *e, struct standby_incident *i,
                                              const struct spool_row *row,
                                              enum standby_standing standing, struct now now)
{
    uint64_t epoch = row->seq != 0 ? spool_epoch(uplink_spool(edge_uplink(e))) : 0;
    struct standby_firing *f = standby_firing_find(i, row->fp);
    bool was_bystander = f != NULL && f->bystander;

    /* M9: the standing of an earlier firing does not count, even if no review has seen its end. */
    if (standing == STANDBY_SUPPRESSED && f != NULL && !continues(i, f, epoch, row))
        standing = STANDBY_BYSTANDER;
    if (standing != STANDBY_BYSTANDER && i->seen.involved == 0)
        end_if_notified(e, i, was_bystander ? now.mono_ms : row->first_seen_mono_ms);
    if (f == NULL)
        f = add(i, &(struct standby_firing){.fp = row->fp, .ended = true});
    else if (!continues(i, f, epoch, row))
        end(i, f, !i->restored || (f->epoch == epoch && f->last >= row->chain.first_episode));
    i->firings_changed |= f->last != 0 && f->last != row->episode;
    f->returned |= f->ended || (f->epoch == epoch && f->last < row->chain.steady_episode);
    standby_set_standing(i, f, standing, now);
    if (!f->ended && !was_bystander && !f->bystander) {
        i->seen.has_continued = true;
        i->seen.has_steady |= f->last >= row->chain.steady_episode;
    }
    if (f->ended) {
        begin(f, row);
    } else {
        f->since_mono_ms = min_i64(f->since_mono_ms, row->chain.steady_mono_ms);
        f->first = f->epoch == epoch ? f->first : row->episode;
    }
    f->epoch = epoch;
    f->last = row->episode;
    f->last_starts_wall_ms = row->starts_wall_ms;
    f->resolved_mono_ms = 0;
    f->expired = false;
    f->seen = true;
    return f;
}

int64_t standby_firing_counts_since(const struct standby_firing *f)
{
    return max_i64(f->since_mono_ms, f->joined_mono_ms);
}

/* Returns until when the alert's resolve is in doubt, or STANDBY_LONG_AGO. */
static int64_t review_gap(const struct edge *e, struct standby_incident *i,
                          struct standby_firing *f, struct now now)
{
    const struct spool_resolve *last = spool_last_resolve(uplink_spool(edge_uplink(e)), f->fp, now);
    int64_t window_ms = edge_standby(e)->reopen_ms;

    if (last != NULL) {
        /* The spool does not store the cause, but a certain resolve shows that a sender is back. */
        bool expired = last->end.expired || (f->expired && last->end.in_doubt);

        i->firings_changed |= f->expired != expired;
        f->expired = expired;
        f->resolved_mono_ms = last->end.mono_ms;
        return last->end.in_doubt ? last->end.mono_ms + window_ms : STANDBY_LONG_AGO;
    }
    if (f->epoch == 0 && f->resolved_mono_ms == 0)
        f->resolved_mono_ms = now.mono_ms;
    if (f->epoch != 0 || !reopen_within_window(f->resolved_mono_ms, window_ms, now))
        end(i, f, true);
    return STANDBY_LONG_AGO;
}

void standby_firings_review_gaps(const struct edge *e, struct standby_incident *i, struct now now)
{
    int64_t resolved_ms = i->resolved_mono_ms != 0 ? i->resolved_mono_ms : STANDBY_LONG_AGO;
    int64_t doubt_ms = STANDBY_LONG_AGO;
    struct standby_firing *f, *next;
    size_t ended = 0;

    HASH_ITER (hh, i->firings, f, next) {
        int64_t until_ms = f->seen || f->ended ? STANDBY_LONG_AGO : review_gap(e, i, f, now);

        if (!f->seen && !f->ended && !f->bystander) {
            doubt_ms = max_i64(doubt_ms, until_ms);
            resolved_ms = max_i64(resolved_ms, f->resolved_mono_ms);
        }
        if (f->ended && ++ended > STANDBY_FIRINGS_MAX)
            drop(i, f);
    }
    if (i->seen.involved > 0)
        return;
    i->resolved_mono_ms = resolved_ms != STANDBY_LONG_AGO ? resolved_ms : now.mono_ms;
    i->doubt_mono_ms = doubt_ms;
    i->ends_mono_ms =
        max_i64(doubt_ms, i->resolved_mono_ms +
                              reopen_resolved_delay_ms(i->flapping, edge_standby(e)->reopen_ms));
    end_if_notified(e, i, now.mono_ms);
}

/* ---- matching ---- */

uint64_t standby_alert_firing_id(const struct edge *e, const struct alert *a)
{
    return standby_firing_id(a->fp, paging_starts_wall_ms(e, a));
}

static int64_t unless_reused(const struct standby_firing *f, int64_t starts_wall_ms)
{
    return is_same_firing(f->previous_starts_wall_ms, starts_wall_ms) ? 0 : starts_wall_ms;
}

struct firing standby_firing_identity(const struct edge *e, const struct standby_firing *f)
{
    uint64_t epoch =
        f->epoch != 0 ? f->epoch : INT64_MAX; /* No cursor includes a rejected alert. */

    return (struct firing){.stream = spool_stream(uplink_spool(edge_uplink(e))).p,
                           .alert = firing_alert_id(edge_config(e)->federation->site, f->fp),
                           .first = {epoch, f->first},
                           .last = {epoch, f->last},
                           .first_starts_wall_ms = unless_reused(f, f->first_starts_wall_ms),
                           .last_starts_wall_ms = unless_reused(f, f->last_starts_wall_ms),
                           .suppressed_until_wall_ms =
                               f->suppressed ? TIME_NEVER : f->unsuppressed_wall_ms};
}

bool standby_firing_is_later(const struct edge *e, const struct standby_firing *f,
                             const struct firing_set *set)
{
    struct firing current = standby_firing_identity(e, f), earlier = current;

    earlier.first.episode = 0;
    earlier.first_starts_wall_ms = f->previous_starts_wall_ms;
    return firing_set_lists_alert(set, current.alert) && !firing_set_has(set, &current) &&
           firing_set_has(set, &earlier);
}

/* ---- database ---- */

static const struct json_field fields[] = {
    JSON_FIELD_HEX(struct standby_firing, "fp", fp),
    JSON_FIELD(struct standby_firing, "epoch", epoch),
    JSON_FIELD(struct standby_firing, "first", first),
    JSON_FIELD(struct standby_firing, "last", last),
    JSON_FIELD(struct standby_firing, "first_ms", first_starts_wall_ms),
    JSON_FIELD(struct standby_firing, "last_ms", last_starts_wall_ms),
    JSON_FIELD(struct standby_firing, "previous_ms", previous_starts_wall_ms, .optional = true),
    JSON_FIELD(struct standby_firing, "ended", ended, .optional = true),
    JSON_FIELD(struct standby_firing, "expired", expired, .optional = true),
    JSON_FIELD(struct standby_firing, "covered", covered, .optional = true),
    JSON_FIELD(struct standby_firing, "returned", returned, .optional = true),
    JSON_FIELD(struct standby_firing, "lapsed", lapsed, .optional = true),
    JSON_FIELD(struct standby_firing, "suppressed", suppressed, .optional = true),
    JSON_FIELD(struct standby_firing, "bystander", bystander, .optional = true),
    JSON_FIELD(struct standby_firing, "unsuppressed_ms", unsuppressed_wall_ms, .optional = true),
};

void standby_firings_write(struct json_writer *w, const struct standby_incident *i)
{
    size_t n = 0;

    json_key_array(w, "firings");
    for (int ended = 0; ended <= 1; ended++) {
        STANDBY_EACH_FIRING (i, f) {
            if (f->ended != ended || n++ >= STANDBY_FIRINGS_MAX)
                continue;
            json_open_object(w);
            JSON_PUT_FIELDS(w, fields, f);
            json_close_object(w);
        }
    }
    json_close_array(w);
}

void standby_firings_restore(struct standby_incident *i, const struct json_view *record,
                             struct now now)
{
    const struct json_view *list = json_view_find(record, STR("firings"));

    JSON_VIEW_EACH (list, it) {
        struct standby_firing f = {.since_mono_ms = now.mono_ms};

        if (JSON_GET_FIELDS(it, fields, &f, NULL) == 0 && standby_firing_find(i, f.fp) == NULL)
            (void)add(i, &f);
    }
}
