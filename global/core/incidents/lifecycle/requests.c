#include "global/core/incidents/lifecycle/requests.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/config/config.h"
#include "global/core/config/manual_labels.h"
#include "global/core/incidents/lifecycle/reassign.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"

#include <errno.h>
#include <stdio.h>

/* Returns the pages of the first step at or after `at` that has a recipient. If the team's policy
 * has no such step, the root team's policy is used. */
static struct planned_pages policy_pages(const struct global *g, const struct incident *i,
                                         struct position at, struct arena *a)
{
    const struct decide_input *in = DECISION_INPUT(g, i, INPUT_POLICY);
    struct planned_pages pages = targets_plan(decide_recipients(in, &at), a);

    for (int pass = 0; pass < 2 && pages.n == 0; pass++) {
        at = pass == 0 ? (struct position){.run = at.run, .phase = at.phase, .step = at.step}
                       : (struct position){.run = at.run, .phase = 1};
        for (; pages.n == 0 && (size_t)at.step < phase_policy(g, i, at.phase)->steps_n; at.step++)
            pages = targets_plan(decide_recipients(in, &at), a);
    }
    return pages;
}

/* Returns whether an escalation has no run to continue. Either the policy ended before the answer,
 * or the run ended with its firings and a suppression has held back the next one (M4). */
static bool escalation_restarts(const struct global *g, const struct incident *i)
{
    return incident_has_ack(i)
               ? !decision_successor(g, i).exists
               : i->facts.shared.at.step >= 0 && run_has_lost_firings(&i->facts.shared);
}

static struct planned_pages first_pages(const struct global *g, const struct incident *i,
                                        const struct incident_action *d, struct arena *a)
{
    const struct decide_input *in = DECISION_INPUT(g, i, INPUT_POLICY);
    struct incident copy = *i;
    struct next_step next = decide_successor(in);

    if (action_is(d, ACTION_ESCALATED)) {
        if (d->urgent && i->facts.shared.low_urgency_step)
            return policy_pages(g, i, decide_restart(in, d->by), a);
        if (escalation_restarts(g, i))
            next.at = decide_restart(in, d->by);
        else if (!next.exists || next.at.is_retry)
            next.at = (struct position){.phase = 1};
        return policy_pages(g, i, decide_escalation(in, next.at, d->by), a);
    }
    if (action_is(d, ACTION_RESPONDER) || action_target(d) != NAMES_TEAM)
        return targets_plan(decide_request_recipients(in, d), a);
    copy.team = global_config_find_team(node_config(g), str_from(d->name));
    return policy_pages(g, &copy, (struct position){.run = i->facts.shared.at.run + 1}, a);
}

static void set_recipients(struct incident_action *d, struct planned_pages pages)
{
    struct buf names CLEARED = BUF_EMPTY;

    for (size_t n = 0; n < pages.n; n++) {
        struct str name = pages.v[n].user.n > 0 ? pages.v[n].user : pages.v[n].receiver;

        if (n > 0 && str_eq(name, pages.v[n - 1].user))
            continue;
        if (names.n + name.n + sizeof(",  and others") > sizeof(d->recipients)) {
            buf_add_str(&names, STR(" and others"));
            break;
        }
        buf_add_fmt(&names, "%s" STR_FMT, n > 0 ? ", " : "", STR_ARG(name));
    }
    str_copy(d->recipients, sizeof(d->recipients), buf_str(&names));
}

static bool are_only_for(struct planned_pages pages, const char *user)
{
    for (size_t n = 0; n < pages.n; n++) {
        if (pages.v[n].user.n == 0 || !str_eq_c(pages.v[n].user, user))
            return false;
    }
    return pages.n > 0;
}

int request_check(const struct global *g, const struct incident *i, struct incident_action *d,
                  struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct planned_pages pages;

    if (i->facts.resolved)
        return err_set(err, -EINVAL, "the incident is already resolved");
    pages = first_pages(g, i, d, a);
    set_recipients(d, pages);
    if (action_is(d, ACTION_ESCALATED) && !d->urgent && are_only_for(pages, d->by))
        return err_set(err, -ENOENT,
                       "no one but you is on call for the remaining steps or for the root team; "
                       "page a user instead");
    if (d->recipients[0] != '\0')
        return 0;
    if (action_is(d, ACTION_ESCALATED))
        return err_set(
            err, -ENOENT,
            "no one is on call for the remaining steps or for the root team; page a user instead");
    return err_set(err, -ENOENT, "no one is on call for %s %s; page someone else instead",
                   d->target_kind, d->name);
}

int request_check_creation(const struct global *g, const struct system_alert *alert,
                           struct incident_action *ret, struct err *err)
{
    struct manual_recipient to = manual_recipient_of(alert->labels);
    char no_rule[] = "";
    const struct incident planned = {.team = node_config(g)->root,
                                     .system = unconst(alert),
                                     .rule_name = no_rule,
                                     .facts.shared.at.step = -1};

    *ret = (struct incident_action){.n = 0};
    (void)snprintf(ret->what, sizeof(ret->what), "%s", action_kind_name(ACTION_REASSIGNED));
    (void)snprintf(ret->target_kind, sizeof(ret->target_kind), "%s", to.kind);
    str_copy(ret->name, sizeof(ret->name), to.name);
    return request_check(g, &planned, ret, err);
}

/* Returns the next request number after `last`. The number identifies the request's pages, so it
 * must be unique. Two nodes can accept requests concurrently, so each node uses a disjoint subset
 * of the numbers. */
static unsigned next_number(const struct global *g, unsigned last)
{
    unsigned rank = 0, nodes = node_config(g)->nodes_n > 0 ? (unsigned)node_config(g)->nodes_n : 1;

    for (size_t n = 0; n < node_config(g)->nodes_n; n++)
        rank += str_cmp(node_config(g)->nodes[n].name, str_from(node_name(g))) < 0;
    return last + 1 + (rank + nodes - last % nodes) % nodes;
}

/* Assigns the number of a new request, and records the existing answers, which cannot answer it. */
static void prepare_request(const struct global *g, const struct incident *i,
                            struct incident_action *d)
{
    VEC_EACH (&i->facts.actions, const struct incident_action, other) {
        if (other->n > d->n)
            d->n = other->n;
    }
    /* The policy sends the pages for an escalation and for a new team. */
    d->n =
        action_is(d, ACTION_RESPONDER) || action_target(d) == NAMES_USER ? next_number(g, d->n) : 0;
    action_add_known_answers(i, d);
}

void request_apply(struct global *g, struct incident *i, struct incident_action *d, struct out *out)
{
    bool is_escalation = action_is(d, ACTION_ESCALATED);
    bool restarts = is_escalation && escalation_restarts(g, i) &&
                    !(d->urgent && i->facts.shared.low_urgency_step);

    d->outranks = !action_is(d, ACTION_RESPONDER);
    d->begins_run = action_is(d, ACTION_REASSIGNED);
    if (action_is(d, ACTION_REASSIGNED) && action_target(d) == NAMES_USER)
        d->owner_n = i->facts.shared.owner.n + 1;
    if (d->outranks)
        action_set_position(i, d);
    prepare_request(g, i, d);
    if (!action_record(g, i, d, out) || !d->outranks)
        return;
    facts_run_follows_gaps(&i->facts); /* The request is about the current firings. */
    if (incident_has_ack(i))
        incident_revoke_acks(
            g, i, str_from(d->by),
            is_escalation ? "the incident was escalated" : "the incident was reassigned", out);
    if (restarts)
        incident_restart_run(g, i, str_from(d->by));
    else if (action_target(d) == NAMES_TEAM)
        owner_reassign_to_team(g, i, str_from(d->name), out);
    else if (!is_escalation)
        owner_reassign_to_user(g, i, str_from(d->name), out);
}
