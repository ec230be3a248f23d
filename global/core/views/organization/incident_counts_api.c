#include "global/core/views/organization/incident_counts_api.h"

#include "common/base/json/json.h"
#include "common/base/vec.h"
#include "common/core/api/http_params.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/views/incidents/incident_list.h"

#include <errno.h>

#define GROUPS_MAX 200

struct count {
    const char *name; /* Borrowed from an incident. */
    uint64_t triggered, acknowledged, triggered_suppressed;
    uint64_t incidents, need_response; /* For a group. */
    UT_hash_handle hh;
};

static struct count *count_of(struct count **table, const char *name, struct arena *a)
{
    size_t length = strlen(name);
    struct count *c;

    HASH_FIND(hh, *table, name, length, c);
    if (c == NULL) {
        c = ARENA_NEW(a, struct count);
        *c = (struct count){.name = name};
        HASH_ADD_KEYPTR(hh, *table, name, length, c);
    }
    return c;
}

static void increment(struct count *c, bool acknowledged, bool suppressed)
{
    c->acknowledged += acknowledged;
    c->triggered += !acknowledged;
    c->triggered_suppressed += !acknowledged && suppressed;
}

static void put_count(struct json_writer *w, const struct count *c)
{
    JSON_PUT(w, KV("triggered", c->triggered), KV("acknowledged", c->acknowledged),
             KV("triggered_suppressed", c->triggered_suppressed));
}

static void put_table(struct json_writer *w, const char *key, const struct count *table)
{
    json_key_array(w, key);
    for (const struct count *c = table; c != NULL; c = c->hh.next) {
        json_open_object(w);
        json_put_str(w, "name", str_from(c->name));
        put_count(w, c);
        json_close_object(w);
    }
    json_close_array(w);
}

/* ---- Groups ---- */

/* Returns the name of the incident's group number `n`, or NULL if it has no more groups. An
 * incident is in the group of each of its sites that the filter allows, or in the group "". */
static const char *group_name(const struct incident *i, struct str by,
                              const struct incident_query *q, size_t n)
{
    const struct site_list *sites = incident_alert_sites(i);

    if (!str_eq_c(by, "site"))
        return n > 0 ? NULL : str_eq_c(by, "team") ? i->facts.shared.team_name : i->title;
    if (q->site.n > 0 || sites->n == 0)
        return n > 0 ? NULL : q->site.n > 0 ? q->site.p : "";
    return n < sites->n ? sites->v[n] : NULL;
}

static int most_urgent_first(const struct count *a, const struct count *b)
{
    if (a->need_response != b->need_response)
        return a->need_response > b->need_response ? -1 : 1;
    if (a->incidents != b->incidents)
        return a->incidents > b->incidents ? -1 : 1;
    return strcmp(a->name, b->name);
}

static void put_groups(struct json_writer *w, struct count *groups)
{
    size_t n = 0;

    HASH_SORT(groups, most_urgent_first);
    json_put_u64(w, "groups_total", HASH_COUNT(groups));
    json_key_array(w, "groups");
    for (const struct count *c = groups; c != NULL && n++ < GROUPS_MAX; c = c->hh.next)
        JSON_OBJECT(w, KV("name", c->name), KV("incidents", c->incidents),
                    KV("unacknowledged", c->need_response));
    json_close_array(w);
    HASH_CLEAR(hh, groups);
}

/* Returns when the incident last gained an alert, reopened or was reassigned. */
static int64_t changed_wall_ms(const struct global *g, const struct incident *i)
{
    int64_t latest = i->opened_wall_ms;
    const struct report *report;

    if (i->reopened_mono_ms != 0)
        latest = max_i64(latest, node_now(g).wall_ms - (node_now(g).mono_ms - i->reopened_mono_ms));
    TAILQ_FOREACH (report, &i->holding, holding_link)
        latest = max_i64(latest, report->s.first_seen_wall_ms);
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (action_is(d, ACTION_REASSIGNED))
            latest = max_i64(latest, d->at_wall_ms);
    }
    return latest;
}

/* Writes the groups, and the incidents in the group `wanted` that need a response. */
static int put_grouped(struct json_writer *w, struct global *g, const struct engine_request *r,
                       struct str by, struct str wanted, struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct count *groups = NULL;
    struct incident_listing list;
    struct incident_query q;
    size_t listed = 0;
    const char *name;

    if (!str_eq_c(by, "site") && !str_eq_c(by, "team") && !str_eq_c(by, "title"))
        return err_set(err, -EINVAL, "\"group_by\" must be site, team or title");
    if (incident_query_parse(r->query, a, &q, err) < 0)
        return -EINVAL;
    q.fold = false;
    q.site = arena_str(a, q.site);
    list = incident_list_build(g, &q, r->who.user, a);
    json_put_time(w, "at", node_now(g).wall_ms);
    json_key_array(w, "members");
    for (const struct listed_incident *it = list.v; it < list.v + list.n; it++) {
        const struct incident *i = it->incident;

        for (size_t n = 0; (name = group_name(i, by, &q, n)) != NULL; n++) {
            struct count *c = count_of(&groups, name, a);

            c->incidents++;
            c->need_response += it->group == GROUP_UNACKNOWLEDGED;
            if (it->group == GROUP_UNACKNOWLEDGED && wanted.p != NULL && str_eq_c(wanted, name) &&
                listed++ < INCIDENT_LIMIT_MAX)
                JSON_OBJECT(w, KV("id", incident_id(i)), KV("title", incident_full_title(i, a)),
                            KV("team", i->facts.shared.team_name), KV("state", incident_state(i)),
                            KV_TIME("changed_at", changed_wall_ms(g, i)));
        }
    }
    json_close_array(w);
    put_groups(w, groups);
    return 0;
}

/* ---- The endpoint ---- */

void incident_counts_get(struct global *g, const struct engine_request *r, struct out *out)
{
    struct count all = {.name = ""}, *teams = NULL, *sites = NULL;
    struct arena *a = out_arena(out);
    struct http_params p = http_query_parse(r->query, a);
    struct str by = http_param_get(&p, "group_by");
    struct json_writer w;
    struct err err;
    struct buf b;

    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        bool acknowledged, suppressed;

        if (i->facts.resolved)
            continue;
        acknowledged = incident_acked(i);
        suppressed = incident_suppressed(g, i);
        increment(&all, acknowledged, suppressed);
        increment(count_of(&teams, i->facts.shared.team_name, a), acknowledged, suppressed);
        VEC_EACH (incident_alert_sites(i), char *const, site)
            increment(count_of(&sites, *site, a), acknowledged, suppressed);
    }
    json_begin(&w, &b);
    json_put_i64(&w, "v", 1);
    put_count(&w, &all);
    put_table(&w, "teams", teams);
    put_table(&w, "sites", sites);
    if (by.n > 0 && put_grouped(&w, g, r, by, http_param_get(&p, "group"), &err) < 0)
        out_reply_error(out, r->id, 400, "%s", err.text);
    else
        out_reply_json(out, r->id, 200, arena_str(a, json_end(&w)));
    buf_clear(&b);
    HASH_CLEAR(hh, teams);
    HASH_CLEAR(hh, sites);
}
