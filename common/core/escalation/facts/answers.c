/* Records the Answer facts. */
#define WRITES_FACTS
#include "common/core/escalation/facts/internal.h"

#include "common/base/vec.h"

#include <assert.h>

/* Removes one revoked ack to make room. This is safe because anyone who was notified of the ack has
 * also been notified of its revocation, or will be by another node. */
static void evict_revoked(struct incident_facts *f)
{
    for (size_t n = 0; n < f->shared.acks.n; n++) {
        if (f->shared.acks.v[n].revoked) {
            ack_clear(&f->shared.acks.v[n]);
            VEC_REMOVE(&f->shared.acks, n);
            return;
        }
    }
}

/* Returns the oldest snooze or plain ack other than `except` and the longest snooze, or NULL. */
static struct ack *oldest_of_kind(struct incident_facts *f, bool is_snooze,
                                  const struct ack *except)
{
    const struct ack *longest = ack_list_snooze(&f->shared.acks);
    struct ack *ret = NULL;

    VEC_EACH (&f->shared.acks, struct ack, a) {
        if (a == except || a == longest || (a->snooze_ms > 0) != is_snooze)
            continue;
        if (ret == NULL || ack_cmp(a, ret) < 0)
            ret = a;
    }
    return ret;
}

/* Makes room in a list that is full of active acks. Merges the two oldest plain acks, or else the
 * two oldest snoozes, so all nodes keep the same acks and no further firing becomes snoozed.
 * Returns false, and removes nothing, if the new ack is older than the one that would be removed.
 */
static bool evict_oldest(struct incident_facts *f, const struct ack *added)
{
    bool is_snooze = oldest_of_kind(f, false, oldest_of_kind(f, false, NULL)) == NULL;
    struct ack *oldest = oldest_of_kind(f, is_snooze, NULL);
    struct ack *successor = oldest_of_kind(f, is_snooze, oldest);

    assert(oldest != NULL && successor != NULL);
    if (ack_cmp(added, oldest) <= 0)
        return false;
    (void)firing_set_merge(&successor->firings, &oldest->firings);
    successor->bounded &= oldest->bounded;
    ack_clear(oldest);
    VEC_REMOVE(&f->shared.acks, (size_t)(oldest - f->shared.acks.v));
    return true;
}

bool facts_add_answer(struct incident_facts *f, const struct ack *a, struct now now)
{
    struct ack *added;

    if (ack_list_find(&f->shared.acks, str_from(a->id)) != NULL)
        return ack_list_merge(&f->shared.acks, a);
    if (a->id[0] == '\0')
        return false;
    if (f->shared.acks.n >= INCIDENT_ACKS_MAX)
        evict_revoked(f);
    if (f->shared.acks.n >= INCIDENT_ACKS_MAX && !evict_oldest(f, a))
        return false;
    (void)ack_list_merge(&f->shared.acks, a);
    added = &f->shared.acks.v[f->shared.acks.n - 1];
    added->at_mono_ms = now.mono_ms - max_i64(0, now.wall_ms - a->at_wall_ms);
    return true;
}

static struct ack *recorded(struct incident_facts *f, const struct ack *a)
{
    return &f->shared.acks.v[a - f->shared.acks.v];
}

bool facts_extend_answer(struct incident_facts *f, const struct ack *a,
                         const struct firing_set *firings)
{
    return firing_set_merge(&recorded(f, a)->firings, firings);
}

bool facts_answer_follows(struct incident_facts *f, const struct ack *a, unsigned gaps)
{
    return RAISE(recorded(f, a)->gaps, gaps);
}

void facts_answers_end_run(struct incident_facts *f)
{
    VEC_EACH (&f->shared.acks, struct ack, a) {
        if (!a->revoked)
            (void)RAISE(a->run, f->shared.at.run);
    }
}

void facts_age_answer(struct incident_facts *f, const struct ack *a, bool outlived, bool lapsed)
{
    recorded(f, a)->outlived = outlived;
    recorded(f, a)->lapsed = lapsed;
}

void facts_answer_is_by_user(struct incident_facts *f, const struct ack *a)
{
    recorded(f, a)->by_user = true;
}

void facts_end_answer(struct incident_facts *f, const struct ack *a)
{
    recorded(f, a)->revoked = true;
}

void facts_forget_ended_answers(struct incident_facts *f)
{
    for (size_t n = f->shared.acks.n; n > 0; n--)
        evict_revoked(f);
}
