#include "global/core/lifecycle/requests.h"

#include "global/core/config/config.h"
#include "global/core/config/manual_labels.h"
#include "global/core/incident/page_gate.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/urgency.h"
#include "global/core/lifecycle/reassign.h"
#include "global/core/node/node.h"
#include "global/core/paging/ack_revoke.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/replication/node_status.h"

#include <errno.h>
#include <stdio.h>

/* Returns the pages of the first step at or after `at` that has a recipient. If the team's policy
 * has no such step, the root team's policy is used. */
static struct planned_pages policy_pages(const struct global *g, const struct incident *i,
                                         struct position at, struct arena *a)
{
    struct planned_pages pages = targets_plan(g, i, &at, a);

    for (int pass = 0; pass < 2 && pages.n == 0; pass++) {
        at = pass == 0 ? (struct position){.phase = at.phase, .step = at.step}
                       : (struct position){.phase = 1};
        for (; pages.n == 0 && (size_t)at.step < escalate_policy(g, i, at.phase)->steps_n;
             at.step++)
            pages = targets_plan(g, i, &at, a);
    }
    return pages;
}

static struct planned_pages first_pages(const struct global *g, const struct incident *i,
                                        const struct incident_action *d, struct arena *a)
{
    struct incident copy = *i;
    struct next_step next = escalate_after(g, i);

    if (action_is(d, ACTION_ESCALATED)) {
        if (d->urgent && i->low_urgency_step)
            next.at = escalate_restart_position(g, i, str_from(d->by));
        else if (!next.exists)
            next.at = incident_has_ack(i) ? escalate_restart_position(g, i, str_from(d->by))
                                          : (struct position){.phase = 1};
        return policy_pages(g, i, next.at, a);
    }
    if (action_is(d, ACTION_RESPONDER) || strcmp(d->target_kind, "team") != 0)
        return targets_plan_request(g, i, d->target_kind, str_from(d->name), a);
    copy.team = global_config_find_team(node_config(g), str_from(d->name));
    copy.notified.n = 0;
    return policy_pages(g, &copy, (struct position){.step = 0}, a);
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

int request_check(const struct global *g, const struct incident *i, struct incident_action *d,
                  struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str old_node = node_lacking(g, CAN_OUTRANK);
    bool has_ended =
        action_is(d, ACTION_ESCALATED) && !escalate_after(g, i).exists && !incident_has_ack(i);

    if (i->resolved)
        return err_set(err, -EINVAL, "the incident is already resolved");
    if (old_node.n > 0 && (d->urgent || has_ended || incident_suppressed(g, i) ||
                           (incident_is_deferred(g, i) && d->name[0] == '\0')))
        return err_set(err, -ENOTSUP,
                       "global node " STR_FMT " has not reported that it supports %s; upgrade that "
                       "node, or create a manual incident instead",
                       STR_ARG(old_node),
                       d->urgent   ? "raising the urgency"
                       : has_ended ? "escalating after the last step"
                                   : "requests for suppressed incidents");
    set_recipients(d, first_pages(g, i, d, a));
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
                                     .at.step = -1};

    *ret = (struct incident_action){.n = 0};
    (void)snprintf(ret->what, sizeof(ret->what), "%s", action_kind_name(ACTION_REASSIGNED));
    (void)snprintf(ret->target_kind, sizeof(ret->target_kind), "%s", to.kind);
    str_copy(ret->name, sizeof(ret->name), to.name);
    return request_check(g, &planned, ret, err);
}

void request_apply(struct global *g, struct incident *i, struct incident_action *d, struct out *out)
{
    bool is_escalation = action_is(d, ACTION_ESCALATED);
    bool restarts = is_escalation && incident_has_ack(i) && !escalate_after(g, i).exists &&
                    !(d->urgent && i->low_urgency_step);

    d->outranks = !action_is(d, ACTION_RESPONDER);
    d->begins_run = action_is(d, ACTION_REASSIGNED);
    if (d->outranks)
        action_set_position(i, d);
    responder_prepare(g, i, d);
    if (!action_record(g, i, d, out) || !d->outranks)
        return;
    i->ends.before_run = i->ends.gaps; /* The request is about the current firings. */
    if (incident_has_ack(i))
        incident_revoke_acks(
            g, i, str_from(d->by),
            is_escalation ? "the incident was escalated" : "the incident was reassigned", out);
    if (restarts)
        escalate_restart(g, i, str_from(d->by));
    else if (strcmp(d->target_kind, "team") == 0)
        owner_reassign_to_team(g, i, str_from(d->name), out);
    else if (!is_escalation)
        owner_reassign_to_user(g, i, str_from(d->name), out);
}
