/* The End facts, and their import from older releases. */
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

/* ---- older releases ---- */

/* Imports at most two gaps: one that ended the firings, and a later one that did not. */
void older_import_row(struct incident_facts *f, bool flapping)
{
    bool has_gap = f->shared.reopenings.last_wall_ms > 0;
    unsigned notified = flapping || f->shared.reopenings.last_flap_wall_ms > 0;

    if (f->shared.ends.gaps > 0)
        return;
    VEC_EACH (&f->shared.acks, const struct ack, a) {
        has_gap |= a->outlived;
        notified |= a->lapsed;
    }
    f->shared.ends.notified = notified;
    f->shared.ends.gaps = f->shared.ends.before_run = notified + has_gap;
    f->shared.ends.at_wall_ms = f->shared.reopenings.last_wall_ms;
    VEC_EACH (&f->shared.acks, struct ack, a)
        a->gaps = a->lapsed || a->revoked ? 0 : a->outlived ? notified : f->shared.ends.gaps;
}

unsigned older_gaps_before(const struct incident_facts *f, int64_t wall_ms)
{
    if (wall_ms < f->shared.reopenings.last_flap_wall_ms)
        return 0;
    return wall_ms < f->shared.reopenings.last_wall_ms ? f->shared.ends.notified
                                                       : f->shared.ends.gaps;
}

void older_import_mirror(struct incident_facts *f, const struct shared_incident *remote)
{
    bool has_flap = remote->reopenings.last_flap_wall_ms > f->shared.reopenings.last_flap_wall_ms;

    if (remote->ends.gaps > 0 || !reopenings_merge(&f->shared.reopenings, remote->reopenings))
        return;
    if (has_flap)
        f->shared.ends.notified = ++f->shared.ends.gaps;
    f->shared.ends.gaps++;
    f->shared.ends.at_wall_ms = f->shared.reopenings.last_wall_ms;
    VEC_EACH (&f->shared.acks, struct ack, a)
        (void)RAISE(a->gaps, older_gaps_before(f, a->at_wall_ms));
    VEC_EACH (&f->messages, struct message_fact, m)
        (void)RAISE(m->gaps, older_gaps_before(f, m->sent_wall_ms));
}

void older_import_run(struct incident_facts *f, const struct incident_facts *remote,
                      bool has_new_step)
{
    if (remote->shared.ends.gaps == 0 && (has_new_step || remote->deliveries.reopened.set) &&
        remote->shared.reopenings.last_flap_wall_ms > 0 &&
        remote->shared.reopenings.last_flap_wall_ms == f->shared.reopenings.last_flap_wall_ms)
        f->shared.ends.before_run = f->shared.ends.gaps;
}
