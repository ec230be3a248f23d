#include "global/core/incidents/causes/update_recipients.h"

#include "common/base/hash.h"
#include "common/base/id_map.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/handover/daily_receipts.h"
#include "global/core/incidents/paging/contact_validation.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/oncall/user_notices.h"

struct mailing {
    struct global *g;
    struct user_notice_content notice;
    struct id_map methods, people, teams; /* The hashes of those that are done. */
    bool has_texts;
    struct out *out;
};

/* Returns false if the set already has the name. */
static bool add_new(struct id_map *set, struct str name)
{
    if (id_map_find(set, str_hash(name)) != 0)
        return false;
    id_map_add(set, str_hash(name), 1);
    return true;
}

/* `p` is NULL for a shared receiver. */
static void send_through(struct mailing *m, const struct person *p, const struct receiver *r,
                         const struct receiver_integration *to)
{
    struct arena *a = out_arena(m->out);
    struct str target =
        p != NULL ? arena_fmt(a, STR_FMT "/" STR_FMT, STR_ARG(p->user.name), STR_ARG(r->name))
                  : r->name;

    if (to->is_call || to->integration->keeps_pages)
        return;
    if (!add_new(&m->methods, arena_fmt(a, "%td " STR_FMT, to - r->v, STR_ARG(target))))
        return;
    if (p != NULL)
        (void)add_new(&m->people, p->user.name);
    m->notice.receiver = r;
    m->notice.integration = to;
    user_notice_send(m->g, &m->notice, p, m->out);
    /* M3: a reply to this text must not acknowledge an earlier page. */
    if (integration_sends_sms(to)) {
        daily_receipts_add_text(m->g, target);
        m->has_texts = true;
    }
}

static void send_to_receiver(struct mailing *m, const struct person *p, const struct receiver *r)
{
    for (size_t n = 0; r != NULL && n < r->n; n++)
        send_through(m, p, r, &r->v[n]);
}

static void send_with_low_urgency(struct mailing *m, struct str user)
{
    const struct person *p = global_config_find_user(node_config(m->g), user);

    if (p != NULL && add_new(&m->people, user))
        send_to_receiver(m, p, user_notice_receiver(p));
}

static void send_like_pages(struct mailing *m, const struct incident *i)
{
    VEC_EACH (&i->facts.paged, struct sent_page *const, page) {
        const struct person *p = NULL;
        const struct receiver *r =
            target_receiver(node_config(m->g), str_from((*page)->target), &p);
        const struct receiver_integration *to =
            target_integration(m->g, (*page)->target, (*page)->integration);

        if (r != NULL && to != NULL)
            send_through(m, p, r, to);
        (void)add_new(&m->teams, i->team->name);
    }
}

static void send_to_first_step(struct mailing *m, const struct team *team)
{
    struct planned_pages pages = targets_plan_first(m->g, team, out_arena(m->out));

    for (size_t n = 0; n < pages.n; n++) {
        if (pages.v[n].user.n > 0)
            send_with_low_urgency(m, pages.v[n].user);
        else
            send_to_receiver(m, NULL,
                             target_receiver(node_config(m->g), pages.v[n].receiver, NULL));
    }
}

void update_deliver(struct global *g, const struct user_notice_content *notice,
                    const struct incident_set *incidents, bool includes_on_call, struct out *out)
{
    struct mailing m = {.g = g, .notice = *notice, .out = out};

    VEC_EACH (incidents, struct incident *const, i)
        send_like_pages(&m, *i);
    VEC_EACH (incidents, struct incident *const, i) {
        /* This reaches the people who were only called, or paged through another service. */
        VEC_EACH (&(*i)->facts.paged, struct sent_page *const, page)
            send_with_low_urgency(&m, target_user((*page)->target));
        if (includes_on_call && add_new(&m.teams, (*i)->team->name))
            send_to_first_step(&m, (*i)->team);
    }
    if (m.has_texts)
        daily_receipts_publish(g, 0, out);
    id_map_clear(&m.methods);
    id_map_clear(&m.people);
    id_map_clear(&m.teams);
}
