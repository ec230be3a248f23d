#include "global/core/paging/responders.h"

#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/config/policy_reach.h"
#include "global/core/incident/action_log.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/timeline.h"
#include "global/core/node/node.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/paging/targets.h"

#include <stdio.h>

struct responders {
    /* When to check for responders that no node has paged, or 0 if no check is scheduled. */
    int64_t review_mono_ms;
};

struct responders *responders_new(void)
{
    return xcalloc(1, sizeof(struct responders));
}

bool is_responder_reason(const char *reason)
{
    return strncmp(reason, RESPONDER_REASON, strlen(RESPONDER_REASON)) == 0;
}

static bool is_request(const struct incident_action *d)
{
    return d->n > 0;
}

/* ---- deciding whether a request is answered ---- */

/* `d->acks` is a
 * concatenation of the first ACTION_ACK_ID_N characters of each such acknowledgement's ID. */
bool ack_predates_request(const struct incident_action *d, const struct ack *a)
{
    for (const char *at = d->acks; strlen(at) >= ACTION_ACK_ID_N; at += ACTION_ACK_ID_N) {
        if (strncmp(at, a->id, ACTION_ACK_ID_N) == 0)
            return true;
    }
    return false;
}

static bool is_reason_of(const struct incident_action *d, const char *reason)
{
    char text[32];

    (void)snprintf(text, sizeof(text), RESPONDER_REASON "%u", d->n);
    /* The reason may have a suffix, such as a reminder number. */
    return strncmp(reason, text, strlen(text)) == 0 &&
           (reason[strlen(text)] == '\0' || reason[strlen(text)] == ':');
}

/* Returns whether the request pages the user, either by name or through a schedule or team. */
static bool request_pages_user(const struct incident *i, const struct incident_action *d,
                               struct str user)
{
    if (strcmp(d->target_kind, "user") == 0)
        return str_eq_c(user, d->name);
    VEC_EACH (&i->marks, const struct mark, m) {
        struct str target = str_from(m->target);

        if (is_reason_of(d, m->reason) &&
            str_eq(str_sub(target, 0, str_find_char(target, '/')), user))
            return true;
    }
    return false;
}

static bool is_in_schedule(const struct schedule *s, struct str user)
{
    for (size_t n = 0; n < s->layers_n; n++) {
        for (size_t k = 0; k < s->layers[n].people_n; k++) {
            if (str_eq(s->layers[n].people[k]->user.name, user))
                return true;
        }
    }
    return false;
}

/* Returns whether the user belongs to the requested team or schedule. */
static bool belongs_to_requested_group(const struct global_config *c,
                                       const struct incident_action *d, struct str user)
{
    const struct schedule *s = global_config_find_schedule(c, str_from(d->name));
    const struct team *team = global_config_find_team(c, str_from(d->name));
    struct reach reach = {0};
    bool found = false;

    if (strcmp(d->target_kind, "schedule") == 0)
        return s != NULL && is_in_schedule(s, user);
    if (strcmp(d->target_kind, "team") != 0 || team == NULL)
        return false;
    for (size_t n = 0; n < team->members.n; n++)
        found |= str_eq(team->members.v[n], user);
    reach_add_step(&reach, team, policy_first_recipients(team->policy));
    VEC_EACH (&reach.schedules, const struct schedule *, it)
        found |= is_in_schedule(*it, user);
    reach_clear(&reach);
    return found;
}

/* Returns whether the acknowledgement answers the request. It must be newer than the request. A
 * person who was paged for the request can always answer it. Other members of the team or schedule
 * can too, unless they had acknowledged before the request, because they then bring no additional
 * help. Anyone can answer a reassignment or an escalation. */
static bool answers_request(const struct global *g, const struct incident *i,
                            const struct incident_action *d, const struct ack *a)
{
    if (ack_predates_request(d, a))
        return false;
    if (!action_is(d, ACTION_RESPONDER) || request_pages_user(i, d, str_from(a->user)))
        return true;
    VEC_EACH (&i->acks, const struct ack, b) {
        if (ack_predates_request(d, b) && strcmp(a->user, b->user) == 0)
            return false;
    }
    return belongs_to_requested_group(node_config(g), d, str_from(a->user));
}

void responders_record_answers(struct global *g, struct incident *i)
{
    VEC_EACH (&i->actions, struct incident_action, d) {
        VEC_EACH (&i->acks, const struct ack, a) {
            if ((!is_request(d) && !d->outranks) || d->answered || a->revoked ||
                !answers_request(g, i, d, a))
                continue;
            d->answered = true;
            incident_changed(g, i);
        }
    }
}

void responders_forget_answer(struct global *g, struct incident *i, const struct ack *a)
{
    VEC_EACH (&i->actions, struct incident_action, d)
        d->answered = d->answered && !answers_request(g, i, d, a);
}

bool responder_request_waits(const struct incident *i, const struct incident_action *d)
{
    return is_request(d) && action_is_open(i, d);
}

const struct incident_action *responder_request(const struct incident *i, const char *reason)
{
    VEC_EACH (&i->actions, const struct incident_action, d) {
        if (is_reason_of(d, reason) && responder_request_waits(i, d))
            return d;
    }
    return NULL;
}

bool responder_waits(const struct incident *i, const char *reason)
{
    return is_responder_reason(reason) && responder_request(i, reason) != NULL;
}

bool responder_is_done(const struct incident *i, const char *reason)
{
    bool is_known = false;

    VEC_EACH (&i->actions, const struct incident_action, d)
        is_known |= is_request(d) && is_reason_of(d, reason);
    return is_known && !responder_waits(i, reason);
}

bool responders_wait(const struct incident *i)
{
    VEC_EACH (&i->actions, const struct incident_action, d) {
        if (responder_request_waits(i, d))
            return true;
    }
    return false;
}

bool responders_await_user(const struct incident *i, struct str user)
{
    VEC_EACH (&i->actions, const struct incident_action, d) {
        if (responder_request_waits(i, d) && request_pages_user(i, d, user))
            return true;
    }
    return false;
}

bool responder_target_is_pending(const struct incident *i, const char *target)
{
    VEC_EACH (&i->marks, const struct mark, m) {
        if (strcmp(m->target, target) == 0 && responder_waits(i, m->reason))
            return true;
    }
    return false;
}

bool responder_failed(const struct incident *i, const struct incident_action *d)
{
    VEC_EACH (&i->marks, const struct mark, m) {
        if (is_reason_of(d, m->reason) && !mark_reached_nobody(i, m))
            return false;
    }
    return d->paged;
}

/* ---- paging responders ---- */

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

void responder_prepare(const struct global *g, const struct incident *i, struct incident_action *d)
{
    size_t at = 0;

    VEC_EACH (&i->actions, const struct incident_action, other) {
        if (is_request(other) && other->n > d->n)
            d->n = other->n;
    }
    /* The policy sends the pages for an escalation and for a new team. */
    d->n = action_is(d, ACTION_RESPONDER) || strcmp(d->target_kind, "user") == 0
               ? next_number(g, d->n)
               : 0;
    VEC_EACH (&i->acks, const struct ack, a) {
        if (a->revoked || strlen(a->id) < ACTION_ACK_ID_N ||
            at + ACTION_ACK_ID_N >= sizeof(d->acks))
            continue;
        memcpy(d->acks + at, a->id, ACTION_ACK_ID_N);
        at += ACTION_ACK_ID_N;
    }
}

static void add_request_marks(struct global *g, struct incident *i, struct incident_action *d,
                              bool own, struct out *out)
{
    const char *reason = arena_fmt(out_arena(out), RESPONDER_REASON "%u", d->n).p;

    if (own)
        d->paged = true;
    else
        d->announced = true;
    if (!targets_bind_request(g, i, d->target_kind, str_from(d->name), reason, own)) {
        incident_add_entry_once(
            g, i, out, "nobody", STR_EMPTY,
            arena_fmt(out_arena(out), "no one is on call for %s %s", d->target_kind, d->name),
            str_from(d->id));
        OUT_LOG(out, LOG_WARN, "escalate",
                "cannot page the requested responder because no one is on call",
                KV("incident", incident_id(i)), KV("whom", d->target_kind), KV("name", d->name));
    }
    incident_changed(g, i);
}

void responders_review(struct global *g, struct incident *i, struct out *out)
{
    marks_prune_reminders(g, i);
    for (size_t n = 0; n < i->actions.n; n++) {
        struct incident_action *d = &i->actions.v[n];
        int64_t takeover_mono_ms = d->received_mono_ms + TAKEOVER_MS;
        bool own;

        if (d->paged || !responder_request_waits(i, d))
            continue;
        own = pager_role(g, i) == PAGER_SELF;
        /* This node has already added the marks to its mirror. The rest is up to the paging
         * node. */
        if (!own && d->announced)
            continue;
        if (own || takeover_mono_ms <= node_now(g).mono_ms)
            add_request_marks(g, i, d, own, out);
        else
            node_modules(g)->responders->review_mono_ms =
                min_i64(responders_next_ms(g), takeover_mono_ms);
    }
}

int64_t responders_next_ms(const struct global *g)
{
    int64_t at = node_modules(g)->responders->review_mono_ms;

    return at == 0 ? TIME_NEVER : at;
}

void responders_review_by(struct global *g, struct incident *i, int64_t mono_ms)
{
    i->review_later = true;
    node_modules(g)->responders->review_mono_ms = min_i64(responders_next_ms(g), mono_ms);
}

void responders_review_later(struct global *g, struct incident *i)
{
    responders_review_by(g, i, node_now(g).mono_ms + TAKEOVER_MS);
}

/* Triggers the delayed reviews. They are rare, so scanning all incidents is acceptable. */
void responders_tick(struct global *g)
{
    if (responders_next_ms(g) > node_now(g).mono_ms)
        return;
    node_modules(g)->responders->review_mono_ms = 0;
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if ((i->actions.n > 0 || i->review_later) && !i->resolved)
            incident_changed(g, i);
        i->review_later = false;
    }
}

/* ---- API output ---- */

void responders_view(struct json_writer *w, const struct incident *i)
{
    json_key_array(w, "responders");
    VEC_EACH (&i->actions, const struct incident_action, d) {
        if (is_request(d))
            JSON_OBJECT(w, KV("whom", d->target_kind), KV("name", d->name), KV("by", d->by),
                        KV_TIME("at", d->at_wall_ms), KV("paged", d->paged),
                        kv_bool("waits", responder_request_waits(i, d)));
    }
    json_close_array(w);
}

bool incident_has_paged(const struct incident *i, struct str user)
{
    for (size_t n = 0; n < i->paged.n; n++) {
        if (user.n > 0 && str_eq(target_user(i->paged.v[n]->target), user))
            return true;
    }
    /* A page may arrive before the receiver has confirmed it. */
    for (size_t n = 0; n < i->marks.n; n++) {
        if (user.n > 0 && str_eq(target_user(i->marks.v[n].target), user))
            return true;
    }
    return false;
}
