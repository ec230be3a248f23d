#include "global/core/incidents/causes/release.h"

#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/escalation/lease_times.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/episodes.h"
#include "global/core/incidents/causes/attach.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/record/incident_table.h"

/* ---- a responder takes the incident back ---- */

/* Returns a later answer if such answers cover all unsuppressed alerts of the attachment. */
static const struct ack *replacing_answer(const struct incident *i, const struct ack *snooze)
{
    const struct ack_list *l = &i->facts.shared.acks;
    const struct ack *answer = NULL;
    uint64_t attachments = 0, later = 0;
    bool overlaps = i->system != NULL;

    VEC_EACH (l, const struct ack, a) {
        if (a->revoked)
            continue;
        if (ack_is_attachment(a)) {
            attachments |= ack_bit(l, a);
        } else if (!ack_is_from_attaching(a) && ack_cmp(a, snooze) > 0) {
            later |= ack_bit(l, a);
            answer = a;
        }
    }
    VEC_EACH (&l->groups, const struct answered_group, group) {
        if ((group->by.acks & attachments) == 0)
            continue;
        if ((group->by.acks & later) != 0)
            overlaps = true;
        else if (!group->by.is_suppressed)
            return NULL;
    }
    return overlaps ? answer : NULL;
}

static void take_back(struct global *g, struct incident *i, const struct ack *snooze,
                      const struct ack *answer, struct out *out)
{
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (ack_is_attachment(a))
            facts_end_answer(&i->facts, a);
    }
    ack_coverage_review(g, i);
    incident_add_entry_once(g, i, out, "detached", str_from(answer->user), STR_EMPTY,
                            str_from(snooze->id));
}

/* ---- the cause is gone ---- */

static void store_cause_gone(struct global *g, struct incident *i, int64_t wall_ms)
{
    i->outage.cause_gone_wall_ms = wall_ms;
    i->row_hash = 0; /* The mirror does not change, so force a write of the row. */
    incident_changed(g, i);
}

/* R13: the time counts across a restart. However, the cause may have returned while the node was
 * down, so the node first waits for the edges and its peers, as it does for a system incident. */
static void start_release_timer(struct global *g, struct incident *i)
{
    struct incident_outage *o = &i->outage;

    if (o->cause_gone_wall_ms == 0)
        store_cause_gone(g, i, node_now(g).wall_ms);
    o->release_mono_ms =
        max_i64(past_wall_to_mono(g, o->cause_gone_wall_ms) + ATTACHMENT_RELEASE_MS,
                node_context(g)->started_mono_ms + DUTY_LEASE_MS);
}

static void stop_release_timer(struct global *g, struct incident *i)
{
    i->outage.release_mono_ms = 0;
    if (i->outage.cause_gone_wall_ms != 0)
        store_cause_gone(g, i, 0);
}

static void release(struct global *g, struct incident *i, const char *obstacle, struct out *out)
{
    const struct ack *snooze = attachment_snooze(&i->facts);
    const struct incident_action *d = attachment_of(&i->facts);
    struct str why = d != NULL ? arena_fmt(out_arena(out), "its cause %s %s", d->text, obstacle)
                               : arena_fmt(out_arena(out), "its cause %s", obstacle);
    uint64_t ending = 0;

    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        /* The action has only the start of each ID, which a later answer can share. */
        bool was_known = d != NULL && request_knew_answer(d, a) && ack_cmp(a, snooze) < 0;

        if (was_known || ack_is_from_attaching(a))
            ending |= ack_bit(&i->facts.shared.acks, a);
    }
    incident_expire_acks(g, i, ending, STR(ATTACHMENT_ACTOR), why.p, out);
    stop_release_timer(g, i);
}

int64_t attachment_release_mono(const struct incident *i)
{
    return i->outage.release_mono_ms != 0 ? i->outage.release_mono_ms : TIME_NEVER;
}

static enum attachment_state follow_cause(struct global *g, struct incident *i, struct out *out)
{
    const struct incident_action *d = attachment_of(&i->facts);
    struct incident *cause = d != NULL ? incident_get(g, str_from(d->name)) : NULL;
    const char *obstacle = cause_obstacle(g, cause);
    int64_t now_ms = node_now(g).mono_ms;

    if (obstacle == NULL) {
        stop_release_timer(g, i);
        return STILL_ATTACHED;
    }
    if (i->outage.release_mono_ms == 0)
        start_release_timer(g, i);
    /* A resolved incident stays with its cause, and is released as soon as it reopens. */
    if (i->facts.resolved || now_ms < attachment_release_mono(i))
        return STILL_ATTACHED;
    if (now_ms < node_context(g)->caught_up_mono_ms) /* The cause may have returned in a stall. */
        return STILL_ATTACHED;
    release(g, i, obstacle, out);
    /* If two incidents are attached to each other, the first release must not prevent the second.
     */
    if (cause != NULL && !cause->facts.resolved && is_attached_to(&cause->facts, i->id))
        release(g, cause, "is attached to another incident", out);
    return ATTACHMENT_RELEASED;
}

enum attachment_state attachment_review(struct global *g, struct incident *i, struct out *out)
{
    const struct ack *snooze = attachment_snooze(&i->facts);
    const struct ack *answer = snooze != NULL ? replacing_answer(i, snooze) : NULL;

    if (answer != NULL)
        take_back(g, i, snooze, answer, out);
    else if (snooze != NULL)
        return follow_cause(g, i, out);
    stop_release_timer(g, i);
    return NOT_ATTACHED;
}
