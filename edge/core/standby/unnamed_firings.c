#include "edge/core/standby/unnamed_firings.h"

#include "common/base/json/json_fields.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/uplink.h"

/* The interval reaches its maximum with fewer pages than this. */
#define SPACED_PAGES_MAX 8

/* ---- named firings ---- */

static int64_t unsuppressed_since(const struct standby_firing *f, struct now now)
{
    if (f->unsuppressed_wall_ms == 0)
        return f->since_mono_ms;
    return max_i64(f->since_mono_ms, mono_of(f->unsuppressed_wall_ms, now));
}

/* A peer's message may have another startsAt or only a cursor, so its time counts too. */
static bool is_named(const struct edge *e, const struct standby_incident *i,
                     const struct standby_firing *f, struct now now)
{
    const struct firing firing = standby_firing_identity(e, f);
    int64_t since_ms = unsuppressed_since(f, now);

    if (!standby_is_own_step(e, i) && standby_step_follows(e, i, since_ms))
        return true;
    if (i->facts.new_alerts.rounds > 0 && since_ms <= i->facts.new_alerts.mono_ms)
        return true;
    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (firing_set_has(&m->firings, &firing))
            return true;
    }
    return false;
}

static bool is_in_doubt(const struct edge *e, const struct standby_firing *f, struct now now)
{
    const struct spool_resolve *last = spool_last_resolve(uplink_spool(edge_uplink(e)), f->fp, now);

    return last != NULL && last->end.in_doubt;
}

/* Returns when the oldest pageable firing began, or TIME_NEVER if a named firing remains. */
static int64_t only_unnamed_since(const struct edge *e, const struct standby_incident *i,
                                  struct now now)
{
    int64_t oldest_ms = TIME_NEVER;

    for (size_t n = 0; n < i->seen.pageable; n++) {
        const struct standby_firing *f = standby_firing_find(i, i->firing.v[n]);

        if (is_named(e, i, f, now))
            return TIME_NEVER;
        oldest_ms = min_i64(oldest_ms, unsuppressed_since(f, now));
    }
    STANDBY_EACH_FIRING (i, f) {
        if (f->seen || f->suppressed || !standby_firing_is_unanswered(f))
            continue;
        if (is_in_doubt(e, f, now) && is_named(e, i, f, now))
            return TIME_NEVER;
    }
    return oldest_ms;
}

void standby_unnamed_review(const struct edge *e, struct standby_incident *i, struct now now)
{
    /* A page that has yet to be sent will name all firings. */
    int64_t oldest_ms = i->r.paged ? only_unnamed_since(e, i, now) : TIME_NEVER;

    if (!i->only_unnamed.is_set)
        i->only_unnamed.since_ms = now.mono_ms;
    i->only_unnamed.is_set = oldest_ms != TIME_NEVER;
    i->only_unnamed.oldest_ms = oldest_ms;
}

/* ---- the spacing ---- */

static int64_t spaced_pages(const struct standby_incident *i)
{
    return i->facts.new_alerts.rounds - i->facts.new_alerts.earlier_rounds;
}

void standby_spacing_write(struct json_writer *w, const struct standby_incident *i)
{
    if (spaced_pages(i) > 0)
        JSON_PUT(w, KV("spaced_pages", spaced_pages(i)),
                 KV("spaced_at_ms", i->facts.new_alerts.wall_ms));
}

bool standby_spacing_merge(struct standby_incident *i, const struct json_view *record,
                           struct now now)
{
    struct now at = {0};
    int64_t pages = 0;

    if (JSON_GET(record, NULL, INTO("spaced_pages", &pages), INTO("spaced_at_ms", &at.wall_ms)) < 0)
        return false;
    at.wall_ms = standby_clamp_time(at.wall_ms);
    at.mono_ms = mono_of(at.wall_ms, now);
    if (at.wall_ms <= i->facts.new_alerts.wall_ms)
        return false;
    do {
        (void)facts_add(&i->facts, &(struct new_fact){.kind = FACT_SPACED_PAGE}, at);
    } while (spaced_pages(i) < min_i64(pages, SPACED_PAGES_MAX));
    return true;
}
