#include "edge/core/standby/roster/recipients.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "common/core/model/user_copy.h"
#include "common/core/notify/receiver_outages.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/roster/stored_roster.h"

static const struct standby_config *config_of(const struct edge *e)
{
    return &edge_config(e)->federation->standby;
}

/* ---- fixed recipients ---- */

struct str standby_receiver_user(const struct standby_config *c, struct str receiver)
{
    for (size_t i = 0; i < c->steps_n; i++) {
        const struct standby_step *step = &c->steps[i];

        for (size_t k = 0; k < step->notify_n; k++) {
            if (str_eq(step->notify[k]->name, receiver) && step->users[k].n > 0)
                return step->users[k];
        }
    }
    return STR_EMPTY;
}

static struct standby_recipient fixed_recipient(const struct edge *e, const struct receiver *r)
{
    return (struct standby_recipient){
        .target = r->name, .receiver = r, .user = standby_receiver_user(config_of(e), r->name)};
}

/* ---- users from the roster ---- */

static struct str first_missing(const struct str_list *keys, const struct user *u)
{
    VEC_EACH (keys, const struct str, key) {
        if (labels_get(u->contacts, *key).n == 0)
            return *key;
    }
    return STR_EMPTY;
}

struct str roster_target_missing_contact(const struct roster_target *t, const struct user *u)
{
    struct str key = STR_EMPTY;

    for (size_t n = 0; n < t->receiver->n; n++) {
        key = first_missing(&t->contacts[n], u);
        if (key.n == 0)
            break;
    }
    return key;
}

bool standby_recipient_suits(const struct standby_recipient *r,
                             const struct receiver_integration *to)
{
    return r->from == NULL ||
           first_missing(&r->from->contacts[to - r->receiver->v], r->person).n == 0;
}

struct roster_shift roster_target_users(const struct roster *r, const struct roster_target *t,
                                        int64_t wall_ms)
{
    const struct roster_schedule *s = roster_find_schedule(r, t->schedule);

    if (s != NULL)
        return roster_shift_at(s, wall_ms);
    return (struct roster_shift){.users = &t->user, .users_n = t->user.n > 0};
}

static struct standby_recipient roster_recipient(struct str target, const struct roster_target *t,
                                                 const struct user *u)
{
    return (struct standby_recipient){
        .target = target, .receiver = t->receiver, .user = u->name, .person = u, .from = t};
}

/* ---- lists ---- */

static void add(struct standby_recipients *l, struct standby_recipient r, struct arena *a)
{
    VEC_EACH (l, const struct standby_recipient, other) {
        if (str_eq(other->target, r.target))
            return;
    }
    *ARENA_PUSH(a, l) = r;
}

static void add_users(const struct edge *e, const struct roster_target *t, struct roster_shift of,
                      struct standby_recipients *l, struct arena *a)
{
    for (size_t n = 0; n < of.users_n; n++) {
        const struct roster_user *u = roster_find_user(edge_roster(e), of.users[n]);
        struct str target;

        if (u == NULL || roster_target_missing_contact(t, &u->user).n > 0)
            continue;
        target =
            arena_fmt(a, STR_FMT "/" STR_FMT, STR_ARG(u->user.name), STR_ARG(t->receiver->name));
        add(l, roster_recipient(target, t, &u->user), a);
    }
}

static void add_step(const struct edge *e, const struct standby_step *step, int64_t wall_ms,
                     struct standby_recipients *l, struct arena *a)
{
    VEC_EACH (&step->roster, const struct roster_target, t)
        add_users(e, t, roster_target_users(edge_roster(e), t, wall_ms), l, a);
    for (size_t n = 0; n < step->notify_n; n++)
        add(l, fixed_recipient(e, step->notify[n]), a);
}

struct standby_recipients standby_recipients_of(const struct edge *e, size_t step, int64_t wall_ms,
                                                struct arena *a)
{
    struct standby_recipients ret = {.step = step};

    add_step(e, &config_of(e)->steps[step], wall_ms, &ret, a);
    return ret;
}

struct standby_recipients standby_recipients_from(const struct edge *e, size_t step,
                                                  int64_t wall_ms, struct arena *a)
{
    size_t steps_n = config_of(e)->steps_n;
    struct standby_recipients ret = {.step = step};

    for (size_t n = 0; n < steps_n && ret.n == 0; n++)
        ret = standby_recipients_of(e, (step + n) % steps_n, wall_ms, a);
    return ret;
}

struct standby_recipients standby_recipients_all(const struct edge *e, struct arena *a)
{
    const struct standby_config *c = config_of(e);
    struct standby_recipients ret = {.n = 0};

    for (size_t n = 0; n < c->steps_n; n++) {
        add_step(e, &c->steps[n], 0, &ret, a);
        VEC_EACH (&c->steps[n].roster, const struct roster_target, t) {
            const struct roster_schedule *s = roster_find_schedule(edge_roster(e), t->schedule);

            for (size_t k = 0; s != NULL && k < s->shifts.n; k++)
                add_users(e, t, s->shifts.v[k], &ret, a);
        }
    }
    return ret;
}

/* ---- single recipients ---- */

bool standby_recipient_find(const struct edge *e, struct str target, struct standby_recipient *ret)
{
    size_t slash = str_find_char(target, '/');
    const struct roster_user *u = roster_find_user(edge_roster(e), str_sub(target, 0, slash));

    for (size_t n = 0; edge_is_federated(e) && n < config_of(e)->steps_n; n++) {
        const struct standby_step *step = &config_of(e)->steps[n];

        for (size_t k = 0; k < step->notify_n; k++) {
            if (!str_eq(step->notify[k]->name, target))
                continue;
            *ret = fixed_recipient(e, step->notify[k]);
            return true;
        }
        VEC_EACH (&step->roster, const struct roster_target, t) {
            if (u == NULL || !str_eq(t->receiver->name, str_sub(target, slash + 1, target.n)))
                continue;
            *ret = roster_recipient(target, t, &u->user);
            return true;
        }
    }
    return false;
}

struct standby_recipient edge_entry_recipient(const struct edge *e, struct str entry)
{
    struct standby_recipient ret = {.target = entry_recipient(entry)};

    if (!standby_recipient_find(e, ret.target, &ret))
        ret.receiver = edge_config_find_receiver(edge_config(e), ret.target);
    return ret;
}

struct standby_recipient standby_recipient_copy(const struct standby_recipient *r, struct arena *a)
{
    if (r->person == NULL)
        return *r;
    return roster_recipient(arena_str(a, r->target), r->from, user_copy(a, r->person));
}

bool standby_knows_user(const struct edge *e, struct str user)
{
    const struct standby_config *c = config_of(e);

    for (size_t n = 0; n < c->steps_n && user.n > 0; n++) {
        if (str_is_among(user, c->steps[n].users, c->steps[n].notify_n))
            return true;
    }
    return roster_find_user(edge_roster(e), user) != NULL;
}
