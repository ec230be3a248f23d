#include "global/core/views/sharing/local_silences.h"

#include "common/base/json/json.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/views/sharing/site_union.h"

#define TEAM_COMPARISONS_MAX 2000000

bool silence_filter_parse(const struct global *g, const struct http_params *q, struct arena *a,
                          struct silence_filter *ret)
{
    struct labels site = labels_with(a, (struct labels){0}, STR("site"), http_param_get(q, "site"));
    struct str team = http_param_get(q, "team");

    ret->labels = labels_with(a, site, STR("severity"), http_param_get(q, "severity"));
    ret->team = team.n > 0 ? global_config_find_team(node_config(g), team) : NULL;
    return team.n == 0 || ret->team != NULL;
}

/* `covered` is NULL if the silence covers all teams. */
static bool may_affect_team(const struct global_config *c, const struct team *team,
                            struct labels fixed, const bool *covered)
{
    for (const struct team *t = c->teams; t < c->teams + c->teams_n; t++) {
        if ((covered == NULL || covered[t->index]) && team_is_within(t, team) &&
            snapshot_labels_allowed(&t->owns, fixed))
            return true;
    }
    return false;
}

bool silence_filter_passes(const struct global *g, const struct silence_filter *f,
                           const struct silence *s)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    return snapshot_labels_allowed(&s->sets[0], f->labels) &&
           (f->team == NULL ||
            may_affect_team(node_config(g), f->team, snapshot_fixed_labels(&s->sets[0], a),
                            silence_teams(node_config(g), s, a)));
}

/* Compares all labels except the site. */
static bool agrees(struct labels wanted, struct labels fixed)
{
    LABELS_EACH (&wanted, it) {
        struct str value = labels_get(fixed, it->name);

        if (value.n > 0 && !str_eq(value, it->value) && !str_eq_c(it->name, "site"))
            return false;
    }
    return true;
}

/* A hub's silence can apply to all of its sites, unless it requires one value of the hub's label.
 */
static bool may_affect_site(const struct global *g, const struct stream *s, struct labels fixed,
                            struct str site)
{
    struct str own = str_from(s->site->name);

    if (site.n == 0)
        return true;
    if (labels_get(fixed, s->hub.list.label).n > 0)
        return str_eq(site, hub_site_of(g, s, fixed, hub_sites_of_alert(&s->hub.list, fixed)));
    return str_eq(site, own) || hub_permits(node_config(g), own, site);
}

struct listing {
    const struct silence_filter *filter;
    size_t listed, omitted;
    size_t team_checks_left; /* Bounds the work in a large organization. */
};

static void add_record(struct json_writer *w, const struct global *g, const struct site_record *at,
                       struct listing *l)
{
    struct unpacked_record unpacked;
    const struct snapshot_record *r = snapshot_entry_unpack(at->entry, &unpacked);

    if (!agrees(l->filter->labels, r->labels) ||
        !may_affect_site(g, at->stream, r->labels, labels_get(l->filter->labels, STR("site"))))
        return;
    l->omitted += r->omitted;
    if (r->kind != SNAPSHOT_SILENCE || r->ends_wall_ms <= node_now(g).wall_ms)
        return;
    if (l->listed == LOCAL_SILENCES_LISTED_MAX || l->team_checks_left == 0) {
        l->omitted++;
        return;
    }
    if (l->filter->team != NULL) {
        l->team_checks_left--;
        if (!may_affect_team(node_config(g), l->filter->team, r->labels, NULL))
            return;
    }
    l->listed++;
    JSON_OBJECT(
        w, KV("id", r->id), KV("site", at->stream->site->name),
        KV("state", r->starts_wall_ms > node_now(g).wall_ms ? STR("pending") : STR("active")),
        KV("matchers", r->matchers), KV("created_by", r->created_by), KV("comment", r->text),
        KV_TIME("starts_at", r->starts_wall_ms), KV_TIME("ends_at", r->ends_wall_ms),
        KV("edge_url", edge_web_url(at->stream)));
}

void local_silences_put(struct json_writer *w, const struct global *g,
                        const struct silence_filter *f)
{
    struct listing l = {.filter = f,
                        .team_checks_left = TEAM_COMPARISONS_MAX / node_config(g)->teams_n};
    struct arena *a CLEARED_ARENA = arena_new(0);

    json_key_array(w, "local_silences");
    for (const struct site *site = site_first(g); site != NULL; site = site_next(site)) {
        struct site_union u = site_union_of(site, a);

        VEC_EACH (&u, const struct site_record, it) {
            if (it->entry->kind == SNAPSHOT_SILENCE || it->entry->kind == SNAPSHOT_OMITTED_SILENCES)
                add_record(w, g, it, &l);
        }
        arena_reset(a);
    }
    json_close_array(w);
    json_put_u64(w, "local_omitted", l.omitted);
}
