#include "edge/core/standby/decision.h"

#include "edge/core/node/node.h"
#include "edge/core/standby/answers.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/standby_internal.h"

/* ---- lookups: `decide` sees recipients without rules or shifts ---- */

static void add_contacts(const void *context, struct addressee who, struct contacts *ret)
{
    const struct standby_input *of = context;
    struct standby_recipients all;

    if (who.kind != TO_STEP)
        return;
    if (ret->strings == NULL)
        ret->strings = arena_new(512);
    all = standby_recipients_from(of->e, (size_t)who.step, of->wall_ms, ret->strings);
    VEC_EACH (&all, const struct standby_recipient, to)
        *VEC_PUSH(ret) = (struct contact){.target = to->target, .user = to->user};
}

static bool target_is(const void *context, const char *target UNUSED, enum target_trait trait)
{
    const struct standby_input *of = context;

    return trait == TARGET_EXISTS || trait == TARGET_WAKES ||
           (trait == TARGET_GETS_DIGESTS && of->i->r.queued);
}

static bool user_is(const void *context UNUSED, struct str user UNUSED,
                    enum user_trait trait UNUSED)
{
    return false;
}

static bool sent_page_is(const void *context, const struct sent_page *p, enum sent_page_trait trait)
{
    const struct standby_input *of = context;

    return trait == SENT_PAGE_WANTS_RESOLVED && standby_page_wants_resolved(of->e, p);
}

static unsigned severity(const void *context UNUSED, unsigned at_least)
{
    return at_least;
}

static bool is_confirmed(const void *context UNUSED)
{
    return true;
}

static const struct decide_lookups lookups = {
    .add_contacts = add_contacts,
    .target_is = target_is,
    .user_is = user_is,
    .sent_page_is = sent_page_is,
    .severity = severity,
    .is_confirmed = is_confirmed,
};

/* ---- decisions ---- */

/* M5: during a long pause, the next step is the one that would follow if the pause ended now. */
static int64_t resumed_mono(const struct edge *e, const struct standby_incident *i, struct now now)
{
    if (standby_pause_ms(i, now) > edge_standby(e)->reopen_ms)
        return i->pageable_mono_ms != 0 ? i->pageable_mono_ms : now.mono_ms;
    return i->is_paused ? i->pageable_mono_ms : 0;
}

const struct decide_input *standby_input(struct standby_input *ret, const struct edge *e,
                                         const struct standby_incident *i, struct now now)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;

    ret->e = e;
    ret->i = i;
    ret->wall_ms = now.wall_ms;
    ret->in = (struct decide_input){
        .facts = &i->facts,
        .step_began_ms = i->began_mono_ms,
        .firings = {.is_resolved = i->facts.resolved,
                    .is_suppressed = i->seen.involved > 0 && !i->seen.has_unsuppressed,
                    .are_all_new = i->is_paused,
                    .only_unnamed = i->only_unnamed,
                    .steady = {.is_set = i->seen.pageable > 0,
                               .since_ms = i->seen.steady_pageable_mono_ms},
                    .resumed_ms = resumed_mono(e, i, now),
                    .pause_ms = standby_pause_ms(i, now),
                    .gap_ended_ms = i->reopened_mono_ms,
                    .reopened_ms = i->reopened_mono_ms},
        .resolve = {.at_ms = i->resolved_mono_ms,
                    .doubt_until_ms = i->doubt_mono_ms,
                    .is_flapping = i->flapping},
        /* Like the root team's policy, the steps repeat until someone answers. */
        .policies = {{.steps_n = (int)c->steps_n,
                      .delays_ms = c->delays_ms,
                      .ack_timeout_ms = standby_answers_timeout_ms(e, i),
                      .is_root = true,
                      .skips_spacing = true}},
        .urgency = {.hours_begin_ms = NOT_DUE, .finished_hours_begin_ms = NOT_DUE},
        .reopen_window_ms = edge_standby(e)->reopen_ms,
        .lookups = &lookups,
        .of = ret,
        .violations = &edge_standby(e)->violations,
        .now_ms = now.mono_ms};
    return &ret->in;
}

struct decision standby_decision(const struct edge *e, const struct standby_incident *i,
                                 struct now now)
{
    struct standby_input of;
    struct decision d = {.next.due_mono_ms = NOT_DUE,
                         .answers_expire_ms = NOT_DUE,
                         .answers_outlived_ms = NOT_DUE,
                         .unnamed_page_ms = NOT_DUE};

    if (edge_config(e)->federation->standby.steps_n > 0)
        d = decide(standby_input(&of, e, i, now));
    /* R4: standby waits for the global tier's next step, unless an answer has ended since. */
    if (i->restart_mono_ms < edge_standby(e)->begun_mono_ms)
        d.next.due_mono_ms = max_i64(d.next.due_mono_ms, i->ready_mono_ms);
    d.unnamed_page_ms = max_i64(d.unnamed_page_ms, i->ready_mono_ms);
    return d;
}
