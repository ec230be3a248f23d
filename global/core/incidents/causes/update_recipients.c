#include "global/core/incidents/causes/update_recipients.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/oncall/user_notices.h"

struct mailing {
    const struct global *g;
    struct update_recipients list;
    struct id_map methods, people, teams; /* The hashes of those that are done. */
    struct arena *a;
};

/* Returns false if the set already has the hash. */
static bool add_new(struct id_map *set, uint64_t hash)
{
    if (id_map_find(set, hash) != 0)
        return false;
    id_map_add(set, hash, 1);
    return true;
}

static uint64_t team_key(const struct person *p, const struct receiver *r, const struct team *team)
{
    return (p != NULL ? str_hash(p->user.name) : ~str_hash(r->name)) + 3 * str_hash(team->name);
}

bool update_recipient_has_team(const struct update_recipients *all,
                               const struct update_recipient *r, const struct team *team)
{
    return id_map_find(&all->teams, team_key(r->person, r->receiver, team)) != 0;
}

/* `p` is NULL for a shared receiver. */
static void add_method(struct mailing *m, const struct person *p, const struct receiver *r,
                       const struct receiver_integration *to, const struct team *team)
{
    struct str target =
        p != NULL ? arena_fmt(m->a, STR_FMT "/" STR_FMT, STR_ARG(p->user.name), STR_ARG(r->name))
                  : r->name;

    (void)add_new(&m->list.teams, team_key(p, r, team));
    if (to->is_call || to->integration->keeps_pages)
        return;
    if (!add_new(&m->methods,
                 str_hash(arena_fmt(m->a, "%td " STR_FMT, to - r->v, STR_ARG(target)))))
        return;
    if (p != NULL)
        (void)add_new(&m->people, str_hash(p->user.name));
    *ARENA_PUSH(m->a, &m->list) = (struct update_recipient){p, r, to, target};
}

static void add_receiver(struct mailing *m, const struct person *p, const struct receiver *r,
                         const struct team *team)
{
    for (size_t n = 0; r != NULL && n < r->n; n++)
        add_method(m, p, r, &r->v[n], team);
}

static void add_with_low_urgency(struct mailing *m, struct str user, const struct team *team)
{
    const struct person *p = global_config_find_user(node_config(m->g), user);

    if (p == NULL)
        return;
    (void)add_new(&m->list.teams, team_key(p, NULL, team));
    if (add_new(&m->people, str_hash(user)))
        add_receiver(m, p, user_notice_receiver(p), team);
}

/* An old incident has also paged people who have nothing to do with this outage. */
static bool was_sent_since(const struct sent_page *page, int64_t wall_ms)
{
    return page->sent_wall_ms == 0 || page->sent_wall_ms >= wall_ms;
}

static void add_like_pages(struct mailing *m, const struct incident *i, int64_t since_wall_ms)
{
    VEC_EACH (&i->facts.paged, struct sent_page *const, page) {
        const struct person *p = NULL;
        const struct receiver *r =
            target_receiver(node_config(m->g), str_from((*page)->target), &p);
        const struct receiver_integration *to =
            target_integration(m->g, (*page)->target, (*page)->integration);

        if (r != NULL && to != NULL && was_sent_since(*page, since_wall_ms))
            add_method(m, p, r, to, i->team);
    }
}

static void add_on_call(struct mailing *m, const struct team *team)
{
    struct planned_pages pages = targets_plan_first(m->g, team, m->a);

    for (size_t n = 0; n < pages.n; n++) {
        if (pages.v[n].user.n > 0)
            add_with_low_urgency(m, pages.v[n].user, team);
        else
            add_receiver(m, NULL, target_receiver(node_config(m->g), pages.v[n].receiver, NULL),
                         team);
    }
}

struct update_recipients update_recipients_of(const struct global *g,
                                              const struct incident_set *incidents,
                                              int64_t since_wall_ms, struct arena *a)
{
    struct mailing m = {.g = g, .a = a};

    VEC_EACH (incidents, struct incident *const, i)
        add_like_pages(&m, *i, since_wall_ms);
    VEC_EACH (incidents, struct incident *const, i) {
        /* This reaches the people who were only called, or paged through another service. */
        VEC_EACH (&(*i)->facts.paged, struct sent_page *const, page) {
            if (was_sent_since(*page, since_wall_ms))
                add_with_low_urgency(&m, target_user((*page)->target), (*i)->team);
        }
        if (add_new(&m.teams, str_hash((*i)->team->name)))
            add_on_call(&m, (*i)->team);
    }
    id_map_clear(&m.methods);
    id_map_clear(&m.people);
    id_map_clear(&m.teams);
    return m.list;
}
