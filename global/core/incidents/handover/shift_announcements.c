#include "global/core/incidents/handover/shift_announcements.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/replication/shift_receipts.h"
#include "global/core/config/display_name.h"
#include "global/core/incidents/handover/shift_notices.h"
#include "global/core/oncall/user_notices.h"

struct shift_announcement {
    struct arena *arena; /* Owns the strings. */
    struct str schedule, title, summary;
    uint64_t people;
    int64_t queued_mono_ms;
};

uint64_t shift_people_hash(const struct people_set *people)
{
    uint64_t hash = 0;

    for (size_t n = 0; n < people->n; n++)
        hash ^= xxh64(people->v[n]->user.name.p, people->v[n]->user.name.n, 0);
    return hash;
}

static const char *names(const struct people_set *people, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    if (people->n == 0)
        return "no one";
    for (size_t n = 0; n < people->n; n++) {
        if (n > 0)
            buf_add_str(&b, n + 1 < people->n ? STR(", ") : STR(" and "));
        buf_add_str(&b, person_display_name(people->v[n]));
    }
    return buf_take(&b, a).p;
}

void shift_announcements_add(const struct global *g, struct shift_announcements *t,
                             const struct shift_change *change)
{
    struct arena *a = arena_new(512);
    struct str name = change->schedule->name;
    struct shift_announcement next = {
        .arena = a,
        .schedule = arena_str(a, name),
        .title = arena_fmt(a, "Now on call for " STR_FMT ": %s" STR_FMT, STR_ARG(name),
                           names(&change->after, a), STR_ARG(change->until)),
        .summary = user_notice_schedule_url(g, name, a),
        .people = shift_people_hash(&change->after),
        .queued_mono_ms = node_now(g).mono_ms};

    if (change->before.n > 0)
        next.summary = arena_fmt(a, "Previously on call: %s.\n" STR_FMT, names(&change->before, a),
                                 STR_ARG(next.summary));
    t->due_mono_ms = next.queued_mono_ms;
    VEC_EACH (t, struct shift_announcement, outdated) {
        if (!str_eq(outdated->schedule, name))
            continue;
        arena_free(outdated->arena);
        *outdated = next;
        return;
    }
    *VEC_PUSH(t) = next;
}

/* Sends the announcement if it is this node's turn. Returns false if it must stay in the queue. */
static bool settle(struct global *g, struct shift_announcements *t,
                   const struct shift_announcement *x, struct out *out)
{
    const struct schedule *s = global_config_find_schedule(node_config(g), x->schedule);
    struct shift_receipts *receipts = node_status_shift_receipts(g);
    struct shift_receipt receipt = {xxh64(x->schedule.p, x->schedule.n, 0), x->people,
                                    node_now(g).wall_ms};
    int64_t waited_ms = node_now(g).mono_ms - x->queued_mono_ms;
    int64_t turn_ms = user_notice_sender_rank(g, x->schedule) * SHIFT_ANNOUNCEMENT_TURN_MS;

    if (s == NULL || s->announce == NULL || waited_ms > SHIFT_NOTICE_LATE_MS)
        return true;
    if (shift_receipts_have(receipts, receipt))
        return true;
    /* A missing receipt proves nothing in this case, so rely on the preferred node. */
    if (turn_ms > 0 && shift_receipts_overflowed(receipts, receipt.wall_ms - SHIFT_RECEIPT_MS))
        return true;
    if (waited_ms < turn_ms)
        return false;
    user_notice_send_shared(g,
                            &(struct user_notice_content){.about = s->name,
                                                          .about_label = "schedule",
                                                          .reason = USER_NOTICE_ON_CALL,
                                                          .title = x->title,
                                                          .schedule = s->name,
                                                          .summary = x->summary},
                            s->announce, out);
    t->created++;
    shift_receipts_add(receipts, receipt);
    node_status_changed_urgently(g);
    return true;
}

int64_t shift_announcements_run(struct global *g, struct shift_announcements *t, struct out *out)
{
    size_t kept = 0;

    if (t->n == 0)
        return TIME_NEVER;
    if (node_now(g).mono_ms < t->due_mono_ms)
        return t->due_mono_ms;
    VEC_EACH (t, struct shift_announcement, x) {
        if (settle(g, t, x, out))
            arena_free(x->arena);
        else
            t->v[kept++] = *x;
    }
    t->n = kept;
    t->due_mono_ms = node_now(g).mono_ms + MS_PER_S;
    return t->due_mono_ms;
}

void shift_announcements_clear(struct shift_announcements *t)
{
    VEC_EACH (t, struct shift_announcement, x)
        arena_free(x->arena);
    VEC_CLEAR(t);
}
