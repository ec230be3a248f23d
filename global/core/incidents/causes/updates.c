#include "global/core/incidents/causes/updates.h"

#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/config/display_name.h"
#include "global/core/incidents/causes/update_recipients.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/message_subject.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/oncall/user_notices.h"

struct incident_action update_record(struct global *g, struct incident *i,
                                     enum incident_action_kind kind, struct str user,
                                     struct str text, struct out *out)
{
    struct incident_action d = {.target_kind = "node"};

    str_copy(d.what, sizeof(d.what), str_from(action_kind_name(kind)));
    str_copy(d.by, sizeof(d.by), user);
    str_copy(d.text, sizeof(d.text), text);
    str_copy(d.name, sizeof(d.name), str_from(node_name(g)));
    (void)action_record(g, i, &d, out);
    return d;
}

/* ---- when to send ---- */

static bool is_waiting(const struct global *g, const struct incident_action *d)
{
    return action_is_update(d) && !d->announced &&
           node_now(g).mono_ms - d->received_mono_ms < USER_NOTICE_RETRY_MS;
}

static const struct incident_action *first_waiting(const struct global *g, const struct incident *i)
{
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (is_waiting(g, d))
            return d;
    }
    return NULL;
}

bool updates_review(const struct global *g, struct incident *i)
{
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (!action_is_update(d) || !d->announced || d->at_wall_ms <= i->outage.update_wall_ms)
            continue;
        i->outage.update_wall_ms = d->at_wall_ms;
        i->outage.next_update_mono_ms = node_now(g).mono_ms + UPDATE_INTERVAL_MS;
    }
    return first_waiting(g, i) != NULL;
}

int64_t update_wait_ms(const struct global *g, const struct incident *i)
{
    return max_i64(0, i->outage.next_update_mono_ms - node_now(g).mono_ms);
}

static bool may_send(const struct global *g, const struct incident *i,
                     const struct incident_action *d)
{
    const struct node_context *c = node_context(g);
    bool is_own = strcmp(d->name, node_name(g)) == 0;

    if (c->stopping || c->now.mono_ms < c->caught_up_mono_ms)
        return false;
    /* Attaching is undone if it cannot be stored. */
    if (!action_is_stored(g, i, str_from(d->id)))
        return false;
    if (is_own && d->received_mono_ms >= c->started_mono_ms)
        return true;
    /* Another node may have sent the update while this node was down. */
    if (c->now.mono_ms < c->started_mono_ms + DUTY_LEASE_MS)
        return false;
    return is_own ||
           (!global_peer_alive(g, str_from(d->name)) && user_notice_is_sender(g, incident_id(i)));
}

/* ---- what to send ---- */

static struct incident_set symptoms_of(const struct global *g, const struct incident *cause)
{
    struct incident_set set = {.n = 0};

    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (is_attached_to(&i->facts, cause->id))
            *VEC_PUSH(&set) = i;
    }
    return set;
}

/* Returns the name of the user who has attached incidents since the last message, or "". */
static struct str attaching_user(const struct global *g, const struct incident *i)
{
    struct str user = STR_EMPTY;

    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (is_waiting(g, d) && action_is(d, ACTION_CAUSE))
            user = user_display_name(node_config(g), str_from(d->by));
    }
    return user;
}

/* The newest text comes first, because a service may truncate the message. */
static void take_texts(struct global *g, struct incident *i, struct buf *b)
{
    for (size_t n = i->facts.actions.n; n-- > 0;) {
        struct incident_action d = i->facts.actions.v[n];
        struct str name = user_display_name(node_config(g), str_from(d.by));

        if (!is_waiting(g, &d))
            continue;
        if (d.text[0] != '\0')
            buf_add_fmt(b, "%s" STR_FMT ": %s", b->n > 0 ? "\n" : "", STR_ARG(name), d.text);
        d.announced = true;
        (void)facts_add_action(&i->facts, &d);
    }
    incident_changed(g, i);
}

static void send_waiting(struct global *g, struct incident *i, struct out *out)
{
    struct arena *a = out_arena(out);
    struct incident_set symptoms CLEARED_SET = symptoms_of(g, i);
    struct str title = incident_shown_title(i, a), user = attaching_user(g, i);
    bool announces = user.n > 0 && symptoms.n > 0;
    struct buf text CLEARED = BUF_EMPTY;
    struct user_notice_content notice = {
        .about = incident_id(i),
        .about_label = "incident",
        .reason = USER_NOTICE_UPDATE,
        .title = arena_fmt(a, "%s: " STR_FMT, announces ? "Cause found" : "Update", STR_ARG(title)),
        .url = link_url(g, "incidents", incident_id(i), NULL, false, a)};

    if (announces)
        buf_add_fmt(&text,
                    STR_FMT " is handling it, with %zu attached incident%s. Alerts that are new or "
                            "outlast the cause still page.",
                    STR_ARG(user), symptoms.n, symptoms.n == 1 ? "" : "s");
    take_texts(g, i, &text);
    notice.summary = buf_str(&text);
    *VEC_PUSH(&symptoms) = i;
    if (text.n > 0)
        update_deliver(g, &notice, &symptoms, announces, out);
}

void updates_send_due(struct global *g, struct incident *i, struct out *out)
{
    const struct incident_action *d = first_waiting(g, i);

    if (d != NULL && update_wait_ms(g, i) == 0 && may_send(g, i, d))
        send_waiting(g, i, out);
}
