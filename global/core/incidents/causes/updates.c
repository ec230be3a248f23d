#include "global/core/incidents/causes/updates.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/config/display_name.h"
#include "global/core/incidents/causes/update_message.h"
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

static struct update_content find_announcements(const struct global *g, const struct incident *i)
{
    struct update_content c = {.announces = false};

    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (!action_is(d, ACTION_CAUSE))
            continue;
        c.announces |= is_waiting(g, d);
        if (d->announced)
            c.announced_wall_ms = max_i64(c.announced_wall_ms, d->at_wall_ms);
    }
    return c;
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

void updates_send_due(struct global *g, struct incident *i, struct out *out)
{
    const struct incident_action *d = first_waiting(g, i);
    struct buf text CLEARED = BUF_EMPTY;
    struct update_content content;

    if (d == NULL || update_wait_ms(g, i) > 0 || !may_send(g, i, d))
        return;
    content = find_announcements(g, i);
    take_texts(g, i, &text);
    content.text = buf_str(&text);
    update_message_send(g, i, content, out);
}
