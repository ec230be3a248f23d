/* Checks that standby pages the people in the last roster that the edge received. This file reads
 * the rosters by itself, so that it shares no lookups with the edge. */
#include "tests/sim/combined/combined.h"

#include "common/base/json/json_fields.h"
#include "edge/core/node/rows.h"

#include <assert.h>

/* A step chooses its recipients before it is stored, and before its pages wait for a digest. */
#define STORE_S 1
#define DIGEST_S 65

static int node_of(const struct sim_node *n)
{
    int node = 0;

    while (strcmp(node_names[node], n->id) != 0)
        node++;
    return node;
}

static unsigned users_of(const struct json_view *shift)
{
    unsigned users = 0;

    for (size_t n = 1; n < shift->n; n++) {
        for (int user = ANN; user < USERS; user++)
            users |= str_eq_c(shift->v[n].text, user_names[user]) ? ONE(user) : 0;
    }
    return users;
}

/* Reads a response of a global node or a database row, if it has a roster. */
static void receive(struct sim *s, const struct sim_node *n, struct str json)
{
    struct received_roster *r = &world_of(s)->rosters[node_of(n)];
    const struct json_view *o, *schedules;

    if (!str_contains(json, STR("\"roster_at_ms\"")))
        return;
    if (json_view_parse_object(json, s->arena, &o, NULL) < 0 ||
        json_view_parse_object(json_view_text(o, "roster"), s->arena, &o, NULL) < 0)
        abort();
    schedules = json_view_find(o, STR("schedules"));
    assert(str_eq_c(json_view_text(o, "site"), n->site) && schedules->n == 1);
    r->shifts_n = 0;
    JSON_VIEW_EACH (json_view_find(&schedules->v[0], STR("shifts")), shift) {
        assert(r->shifts_n < ARRAY_SIZE(r->shifts));
        if (!json_view_i64(&shift->v[0], &r->shifts[r->shifts_n].from_wall_ms))
            abort();
        r->shifts[r->shifts_n++].users = users_of(shift);
    }
}

static void note_on_call(struct received_roster *r, int64_t wall_ms, int t)
{
    unsigned users = 0;

    for (size_t n = 0; n < r->shifts_n && r->shifts[n].from_wall_ms <= wall_ms; n++)
        users = r->shifts[n].users;
    EACH_IN (users != 0 ? users : ONE(NOBODY), user)
        r->on_call_at[user] = t;
}

void rosters_observe(struct sim *s, const struct sim_node *n, const struct engine_input *in,
                     const struct engine_output *o)
{
    struct received_roster *r;

    if (!n->edge || !world_of(s)->record.org.rosters)
        return;
    r = &world_of(s)->rosters[node_of(n)];
    if (r->life != n->life)
        r->shifts_n = 0;
    r->life = n->life;
    if (in->kind == ENGINE_RESTORE && in->row.kind == EDGE_ROW_ROSTER)
        receive(s, n, in->row.value);
    /* A peer's roster is encrypted, so it becomes visible only when the edge stores it. */
    for (size_t i = 0; i < o->rows_n; i++) {
        if (o->rows[i].kind == EDGE_ROW_ROSTER)
            receive(s, n, o->rows[i].value);
    }
    if (in->kind == ENGINE_DELIVERED)
        receive(s, n, in->delivery.body);
    if (in->kind != ENGINE_CONFIG && in->kind != ENGINE_RESTORE)
        note_on_call(r, in->now.wall_ms, second_of(s));
}

void rosters_annotate(const struct world *w, struct message *m)
{
    bool is_fixed = (int)m->to == w->record.org.standby_user;

    if (m->method == BY_STANDBY)
        m->on_call_at = w->rosters[m->node].on_call_at[is_fixed ? NOBODY : m->to];
}

/* Returns when the sender first tried the page, because a retry keeps its recipient. */
static int first_try(const struct record *r, const struct message *m)
{
    int t = m->t;

    for (size_t n = (size_t)(m - r->messages.v); n-- > 0;) {
        const struct message *o = &r->messages.v[n];

        if (o->node != m->node || o->to != m->to || !(o->incidents & m->incidents))
            continue;
        if (o->delivery != TO_BE_RETRIED && !o->is_unconfirmed)
            break;
        t = o->t;
    }
    return t;
}

/* The fixed recipient is in the last step, so an earlier page must have left the site. */
static bool follows_standby_page(const struct record *r, const struct message *m)
{
    for (const struct message *o = r->messages.v; o < m; o++) {
        if (o->method == BY_STANDBY && o->node / 2 == m->node / 2)
            return true;
    }
    return false;
}

void rosters_judge(const struct record *r, struct verdict *v)
{
    int wait = STORE_S + (r->org.digests ? DIGEST_S : 0);

    VEC_EACH (&r->messages, const struct message, m) {
        bool is_fixed = (int)m->to == r->org.standby_user;
        const char *check = is_fixed ? "roster_skipped" : "not_in_roster";

        if (!m->is_page || m->method != BY_STANDBY)
            continue;
        if (is_fixed && follows_standby_page(r, m))
            continue;
        if (m->on_call_at > 0 && m->on_call_at + wait >= first_try(r, m))
            count(v, RIGHT_PERSON, true, MET);
        else
            fail(v, (struct failure){RIGHT_PERSON, check, m->t, 0, m->to}, true);
    }
}
