#include "global/core/incidents/causes/release.h"

#include "common/core/escalation/facts/attachments.h"
#include "common/core/escalation/lease_times.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/causes/attach.h"
#include "global/core/incidents/causes/survivors.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/record/incident_table.h"

/* ---- the release ---- */

/* Returns the answers that cover a survivor. A system incident has no reports, so it is its own
 * survivor. */
static uint64_t answers_of_survivors(const struct global *g, const struct incident *i,
                                     struct attachment_answers answers)
{
    uint64_t ret = i->system != NULL ? ACKS_ALL : 0;
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link)
        ret |= survivor_answers(g, report, answers);
    return ret;
}

/* `why` completes the sentence "This incident is still firing, and ...". */
static enum attachment_state release(struct global *g, struct incident *i, struct str why,
                                     struct out *out)
{
    const struct attachment_answers answers = attachment_answers_of(g, i, attachment_cause(g, i));
    uint64_t ending = answers_of_survivors(g, i, answers);

    if (ending == 0) {
        incident_add_entry_once(g, i, out, "released", STR_EMPTY, why,
                                str_from(attachment_snooze(&i->facts)->id));
        incident_end_unneeded_acks(g, i, answers.snoozes);
        return NOT_ATTACHED;
    }
    incident_expire_acks(g, i, ending | answers.snoozes, STR(ATTACHMENT_ACTOR), why.p, out);
    return ATTACHMENT_RELEASED;
}

static struct str cause_phrase(const struct incident *i, struct arena *a)
{
    const struct incident_action *d = attachment_of(&i->facts);

    return d != NULL ? arena_fmt(a, "its cause %s", d->text) : STR("its cause");
}

/* The end of an ordinary snooze would also end the old answers, and page for their alerts. */
bool attachment_release_expired(struct global *g, struct incident *i, struct out *out)
{
    const struct ack *snooze = attachment_snooze(&i->facts);
    struct arena *a = out_arena(out);

    if (snooze == NULL || ack_snooze_end_mono(snooze) > node_now(g).mono_ms ||
        decision_of(g, i).answers_expire_ms > node_now(g).mono_ms)
        return false;
    (void)release(
        g, i,
        arena_fmt(a, "the attachment to " STR_FMT " has expired", STR_ARG(cause_phrase(i, a))),
        out);
    return true;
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

static enum attachment_state release_from_cause(struct global *g, struct incident *i,
                                                const char *obstacle, struct out *out)
{
    struct arena *a = out_arena(out);

    stop_release_timer(g, i);
    return release(g, i, arena_fmt(a, STR_FMT " %s", STR_ARG(cause_phrase(i, a)), obstacle), out);
}

int64_t attachment_release_mono(const struct incident *i)
{
    return i->outage.release_mono_ms != 0 ? i->outage.release_mono_ms : TIME_NEVER;
}

/* Returns why the cause no longer keeps an attachment, or NULL. */
static const char *why_gone(const struct global *g, const struct incident *cause,
                            const struct ack *snooze)
{
    const char *obstacle = cause_obstacle(g, cause);

    if (obstacle == NULL && outage_start_of(g, cause, snooze->at_mono_ms).only_old_alerts_fire)
        return "has only older alerts left";
    return obstacle;
}

enum attachment_state attachment_review(struct global *g, struct incident *i, struct out *out)
{
    const struct ack *snooze = attachment_snooze(&i->facts);
    struct incident *cause = snooze != NULL ? attachment_cause(g, i) : NULL;
    const char *obstacle = snooze != NULL ? why_gone(g, cause, snooze) : NULL;
    int64_t now_ms = node_now(g).mono_ms;
    enum attachment_state state;

    if (obstacle == NULL) {
        stop_release_timer(g, i);
        return snooze != NULL ? STILL_ATTACHED : NOT_ATTACHED;
    }
    if (i->outage.release_mono_ms == 0)
        start_release_timer(g, i);
    /* A resolved incident stays with its cause, and is released as soon as it reopens. */
    if (i->facts.resolved || now_ms < attachment_release_mono(i))
        return STILL_ATTACHED;
    if (now_ms < node_context(g)->caught_up_mono_ms) /* The cause may have returned in a stall. */
        return STILL_ATTACHED;
    state = release_from_cause(g, i, obstacle, out);
    /* If two incidents are attached to each other, the first release must not prevent the second.
     */
    if (cause != NULL && is_attached_to(&cause->facts, i->id))
        (void)release_from_cause(g, cause, "is attached to another incident", out);
    return state;
}
