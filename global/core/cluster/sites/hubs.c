#include "global/core/cluster/sites/hubs.h"

#include "common/base/arrays.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/core/monitoring/findings.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alert_row.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"

#include <stdlib.h>

#define FORBIDDEN_NAMED_MAX 10

/* ---- the edges' lists ---- */

void edge_hub_sites_clear(struct edge_hub_sites *h)
{
    arena_free(h->arena);
    *h = (struct edge_hub_sites){.arena = NULL};
}

static void read_list(struct edge_hub_sites *h, struct str label, const struct json_view *sites)
{
    h->arena = arena_new(0);
    h->list.label = arena_str(h->arena, str_sub(label, 0, REPORT_NAME_MAX));
    h->list.sites = ARENA_ARRAY(h->arena, struct str, json_view_count(sites) + 1);
    JSON_VIEW_EACH (sites, it) {
        if (json_view_is(it, JSON_STRING) && identity_name_valid(it->text))
            h->list.sites[h->list.sites_n++] = arena_str(h->arena, it->text);
    }
    hub_sites_finish(&h->list);
}

/* An invalid list is ignored, because the heartbeat also renews paging duty. */
void hubs_on_heartbeat(struct stream *s, const struct json_view *heartbeat)
{
    const struct json_view *o = NULL, *sites = NULL;
    struct str label = STR_EMPTY;
    uint64_t hash = 0;

    if (JSON_GET(heartbeat, NULL, INTO_OBJECT("reports_for", &o)) < 0 || o == NULL ||
        JSON_GET(o, NULL, INTO_HEX("hash", &hash), INTO("label", &label),
                 INTO_ARRAY("sites", &sites)) < 0)
        hash = 0;
    if (hash != s->hub.reported_hash)
        edge_hub_sites_clear(&s->hub);
    s->hub.reported_hash = hash;
    if (hubs_want_list(s) && sites != NULL && json_view_count(sites) <= HUB_SITES_MAX)
        read_list(&s->hub, label, sites);
}

bool hubs_want_list(const struct stream *s)
{
    return s->hub.reported_hash != 0 && s->hub.arena == NULL;
}

/* ---- the site of an alert ---- */

bool hub_permits(const struct global_config *c, struct str hub, struct str site)
{
    for (size_t n = 0; n < c->hubs_n; n++) {
        if (str_eq(c->hubs[n].site, hub) && hub_entry_permits(&c->hubs[n], site))
            return true;
    }
    return false;
}

/* An edge that is not yet reconfigured would otherwise open a second incident for the hub,
 * and escape the windows of the alert's site. The peer may be silent, because either edge can be
 * the first to reconnect after a partition. */
static struct str site_by_peers_list(const struct stream *s, struct labels sent)
{
    const struct stream *peer, *best = NULL;

    TAILQ_FOREACH (peer, &s->site->streams, site_link) {
        if (peer->hub.list.sites_n > 0 && stream_same_group(peer, s) &&
            (best == NULL || (stream_live(peer) && !stream_live(best))) &&
            !stream_is_replaced(peer))
            best = peer;
    }
    return best != NULL ? hub_sites_of_alert(&best->hub.list, sent) : STR_EMPTY;
}

struct str hub_site_of(const struct global *g, const struct stream *s, struct labels sent,
                       struct str named)
{
    struct str own = str_from(s->site->name);

    if (node_config(g)->hubs_n == 0)
        return own;
    if (named.n == 0 && s->hub.reported_hash == 0)
        named = site_by_peers_list(s, sent);
    return named.n > 0 && hub_permits(node_config(g), own, named) ? named : own;
}

void hub_place_row(const struct global *g, const struct stream *s, struct report_state *row,
                   struct arena *a)
{
    report_row_set_site(row, str_from(s->site->name),
                        hub_site_of(g, s, row->sent_labels, row->for_site), a);
}

/* ---- listing ---- */

bool site_is_hub(const struct global_config *c, struct str site)
{
    for (size_t n = 0; n < c->hubs_n; n++) {
        if (str_eq(c->hubs[n].site, site))
            return true;
    }
    return false;
}

static int by_name_and_hub(const void *left, const void *right)
{
    const struct hub_site *a = left, *b = right;
    int order = str_cmp(a->name, b->name);

    return order != 0 ? order : str_cmp(a->hub, b->hub);
}

static void add_sites(struct hub_site_list *l, struct str hub, const struct str *v, size_t n,
                      struct arena *a)
{
    for (size_t k = 0; k < n; k++) {
        if (!str_eq(v[k], hub))
            *ARENA_PUSH(a, l) = (struct hub_site){v[k], hub};
    }
}

static void add_entry(struct hub_site_list *l, const struct global *g, const struct hub_entry *e,
                      struct arena *a)
{
    const struct site *site = site_find(g, e->site);
    const struct stream *s;

    add_sites(l, e->site, e->reports_for.sites.v, e->reports_for.sites.n, a);
    if (!e->reports_for.is_all || site == NULL)
        return;
    TAILQ_FOREACH (s, &site->streams, site_link)
        add_sites(l, e->site, s->hub.list.sites, s->hub.list.sites_n, a);
}

struct hub_site_list hubs_list_sites(const struct global *g, struct arena *a)
{
    struct hub_site_list l = {.n = 0};
    size_t n = 0;

    for (size_t k = 0; k < node_config(g)->hubs_n; k++)
        add_entry(&l, g, &node_config(g)->hubs[k], a);
    if (l.n > 1)
        qsort(l.v, l.n, sizeof(*l.v), by_name_and_hub);
    for (size_t k = 0; k < l.n; k++) {
        if (n == 0 || by_name_and_hub(&l.v[n - 1], &l.v[k]) != 0)
            l.v[n++] = l.v[k];
    }
    l.n = n;
    return l;
}

struct str_list known_site_names(const struct global *g, struct arena *a)
{
    const struct hub_site_list others = hubs_list_sites(g, a);
    struct str_list ret = {ARENA_ARRAY(a, struct str, site_count(g) + others.n + 1), 0};

    for (const struct site *s = site_first(g); s != NULL; s = site_next(s))
        ret.v[ret.n++] = str_from(s->name);
    for (size_t k = 0; k < others.n; k++) {
        struct str name = others.v[k].name;

        if ((k == 0 || !str_eq(others.v[k - 1].name, name)) && site_find(g, name) == NULL)
            ret.v[ret.n++] = name;
    }
    return ret;
}

/* ---- the status check ---- */

void hubs_check_edge(const struct global *g, const struct stream *s, struct findings *f)
{
    struct buf names CLEARED = BUF_EMPTY;
    struct short_list list = {.out = &names, .max = FORBIDDEN_NAMED_MAX};

    for (size_t k = 0; k < s->hub.list.sites_n; k++) {
        struct str site = s->hub.list.sites[k];

        if (str_eq_c(site, s->site->name) ||
            hub_permits(node_config(g), str_from(s->site->name), site))
            continue;
        short_list_add(&list, site);
    }
    short_list_end(&list);
    if (list.n > 0)
        findings_add(f, CHECK_CONFIGURATION, CHECK_WARNING,
                     "Permit these sites under hubs in global.yml, or remove them from reports_for "
                     "in federation.yml.",
                     "Site %s is not permitted to report for " STR_FMT
                     ", so those alerts page as its own.",
                     s->site->name, STR_ARG(buf_str(&names)));
}
