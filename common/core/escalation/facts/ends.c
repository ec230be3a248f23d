/* The End facts. */
#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/vec.h"

void facts_add_gap(struct incident_facts *f, const struct gap_fact *gap)
{
    int64_t flap_ms = gap->notified ? gap->starts_wall_ms : 0;

    f->shared.ends.gaps += !gap->is_known;
    if (gap->notified) {
        f->shared.ends.notified = f->shared.ends.gaps;
        f->shared.new_alerts.earlier_rounds =
            f->shared.new_alerts.rounds; /* M2: the spacing starts again. */
    }
    f->shared.ends.at_wall_ms = gap->ended_wall_ms;
    if (gap->stream.n > 0)
        stream_cursors_add(
            &f->shared.ends.rows, gap->stream,
            &(struct stream_position){.epoch = gap->episode.epoch, .cursor = gap->episode.episode});
    (void)reopenings_merge(&f->shared.reopenings,
                           (struct incident_reopenings){gap->starts_wall_ms, flap_ms, flap_ms});
}

void facts_run_follows_gaps(struct incident_facts *f)
{
    f->shared.ends.before_run = f->shared.ends.gaps;
}

void facts_message_follows_gaps(struct incident_facts *f, const struct message_fact *m)
{
    f->messages.v[m - f->messages.v].gaps = f->shared.ends.gaps;
    facts_run_follows_gaps(f);
}

void facts_forget_gaps(struct incident_facts *f)
{
    stream_cursors_clear(&f->shared.ends.rows);
    f->shared.ends = (struct incident_ends){.gaps = 0};
    f->shared.reopenings = (struct incident_reopenings){0};
}

void facts_set_resolved(struct incident_facts *f, bool resolved)
{
    VEC_EACH (&f->paged, struct sent_page *, p) {
        if (f->resolved && !resolved)
            (*p)->before_reopen_n = (*p)->page_count;
    }
    f->resolved = resolved;
}

void facts_set_forced(struct incident_facts *f, bool forced)
{
    f->shared.forced = forced;
}

unsigned facts_gaps_before(const struct incident_facts *f, int64_t wall_ms)
{
    if (wall_ms < f->shared.reopenings.last_flap_wall_ms)
        return 0;
    return wall_ms < f->shared.reopenings.last_wall_ms ? f->shared.ends.notified
                                                       : f->shared.ends.gaps;
}
