#include "global/core/views/sharing/site_summary.h"

#include "common/base/arrays.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/api/overview/overview.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/health/status/site_contact.h"
#include "global/core/oncall/overrides.h"
#include "global/core/views/sharing/site_union.h"

#define WORST_NAMES 3
#define TALLIED_NAMES 32
/* Reading a name is much slower than counting an alert, and the response is written in one step.
 * All sites together therefore read only this many names of each severity. */
#define NAMES_READ_MAX 10000
#define NAMES_READ_PER_SITE_MIN 50

/* The names of a site's active alerts of one severity. */
struct name_tally {
    struct {
        struct str name;
        uint64_t alerts;
    } v[TALLIED_NAMES];
    size_t n, reads_left;
};

struct site_summary {
    struct str name;
    struct {
        struct str *v;
        size_t n, cap;
    } hubs; /* The other sites that report for this one. */
    struct name_tally names[OVERVIEW_RANKS];
    uint64_t active[OVERVIEW_RANKS], suppressed;
    uint64_t alerts, silences, omitted_alerts, omitted_silences; /* Only the local ones. */
    struct sharing_status sharing; /* Set only if the site has edges. */
    bool silences_off;
    UT_hash_handle hh;
};

/* ---- counting ---- */

static struct site_summary *find(const struct site_summaries *all, struct str name)
{
    struct site_summary *c;

    HASH_FIND(hh, all->table, name.p, name.n, c);
    return c;
}

/* Returns the site's summary, and notes that `reporting` reports for it. An alert can add a site,
 * because a node that has restarted lacks the list of an unreachable hub. */
static struct site_summary *summary_of(struct site_summaries *all, struct str name,
                                       struct str reporting)
{
    struct site_summary *c = find(all, name);

    if (c == NULL) {
        c = ARENA_NEW(all->arena, struct site_summary);
        c->name = arena_str(all->arena, name);
        for (unsigned rank = 0; rank < OVERVIEW_RANKS; rank++)
            c->names[rank].reads_left = all->name_reads;
        HASH_ADD_KEYPTR(hh, all->table, c->name.p, c->name.n, c);
    }
    if (!str_eq(name, reporting) && !str_is_among(reporting, c->hubs.v, c->hubs.n))
        *ARENA_PUSH(all->arena, &c->hubs) = reporting;
    return c;
}

static void tally_name(struct name_tally *t, struct labels l, unsigned alerts)
{
    struct str name = labels_get(l, STR("alertname"));
    size_t i = 0;

    t->reads_left--;
    while (i < t->n && !str_eq(t->v[i].name, name))
        i++;
    if (i == TALLIED_NAMES)
        return;
    t->n += i == t->n;
    t->v[i].name = name;
    t->v[i].alerts += alerts;
}

static void count_forwarded(struct site_summaries *all, struct site_summary *own,
                            const struct stream *s)
{
    const struct report *report;

    TAILQ_FOREACH (report, &s->reports, stream_link) {
        struct site_summary *c;
        unsigned rank;

        if (!report->holds_open || report_is_duplicate(report, NULL))
            continue;
        c = report->s.via_hub ? summary_of(all, report_site(report), own->name) : own;
        if (!report_is_pageable(report)) {
            c->suppressed++;
            continue;
        }
        rank = overview_rank(labels_get(report->s.labels, STR("severity")));
        c->active[rank]++;
        if (c->names[rank].reads_left > 0)
            tally_name(&c->names[rank], report->s.labels, 1);
    }
}

static void count_local(struct site_summary *c, const struct snapshot_entry *e, struct now now)
{
    unsigned n = e->omitted > 0 ? e->omitted : 1;
    struct unpacked_record unpacked;

    if (e->kind == SNAPSHOT_SILENCE) {
        c->silences += snapshot_entry_unpack(e, &unpacked)->ends_wall_ms > now.wall_ms;
    } else if (e->kind == SNAPSHOT_OMITTED_SILENCES) {
        c->silences += n;
        c->omitted_silences += n;
    } else {
        c->alerts += n;
        c->omitted_alerts += e->omitted;
        *(e->state == SNAPSHOT_ACTIVE ? &c->active[e->severity] : &c->suppressed) += n;
    }
}

/* The keys of the records are hashes, so the first records are a fair sample. */
static void tally_local(struct site_summary *c, const struct snapshot_entry *e)
{
    struct name_tally *t = &c->names[e->severity];
    struct unpacked_record unpacked;

    if ((e->kind == SNAPSHOT_ALERT || e->kind == SNAPSHOT_OMITTED_ALERTS) &&
        e->state == SNAPSHOT_ACTIVE && t->reads_left > 0)
        tally_name(t, snapshot_entry_unpack(e, &unpacked)->labels, e->omitted > 0 ? e->omitted : 1);
}

/* A hub does not report the sites of its omitted alerts, so they count for no site. */
static void count_shared_by_hub(struct site_summaries *all, struct site_summary *own,
                                const struct snapshot_entry *e, struct now now)
{
    struct unpacked_record unpacked;
    struct site_summary *c = own;

    if (e->kind == SNAPSHOT_OMITTED_ALERTS) {
        own->omitted_alerts += e->omitted;
        if (own->sharing.state == SHARING_CURRENT)
            own->sharing.state = SHARING_PARTIAL;
        return;
    }
    if (e->kind == SNAPSHOT_ALERT)
        c = summary_of(all, labels_get(snapshot_entry_unpack(e, &unpacked)->labels, STR("site")),
                       own->name);
    count_local(c, e, now);
    tally_local(c, e);
}

static void count_site(struct site_summaries *all, const struct global *g, const struct site *site)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct site_summary *own = summary_of(all, str_from(site->name), str_from(site->name));
    bool is_hub = site_is_hub(node_config(g), own->name);
    struct site_union u = site_union_of(site, a);
    const struct stream *s;

    own->sharing = site_sharing_status(g, site);
    TAILQ_FOREACH (s, &site->streams, site_link) {
        own->silences_off |= s->snapshot != NULL && s->snapshot->silences_off;
        if (all->with_alerts && s->firing_n > 0)
            count_forwarded(all, own, s);
    }
    VEC_EACH (&u, const struct site_record, it) {
        if (is_hub) {
            count_shared_by_hub(all, own, it->entry, node_now(g));
        } else {
            count_local(own, it->entry, node_now(g));
            tally_local(own, it->entry);
        }
    }
}

void site_summaries_init(struct site_summaries *all, const struct global *g, bool local,
                         bool with_alerts)
{
    struct hub_site_list listed;

    *all = (struct site_summaries){
        .arena = arena_new(0), .local = local, .with_alerts = local && with_alerts};
    listed = hubs_list_sites(g, all->arena);
    if (all->with_alerts)
        all->name_reads =
            (size_t)max_i64(NAMES_READ_PER_SITE_MIN,
                            NAMES_READ_MAX / max_i64(1, (int64_t)(site_count(g) + listed.n)));
    VEC_EACH (&listed, const struct hub_site, it)
        (void)summary_of(all, it->name, it->hub);
    for (const struct site *site = site_first(g); local && site != NULL; site = site_next(site))
        count_site(all, g, site);
}

void site_summaries_clear(struct site_summaries *all)
{
    HASH_CLEAR(hh, all->table);
    arena_free(all->arena);
}

/* ---- writing ---- */

static const char *rank_name(unsigned rank)
{
    return rank + 1 < OVERVIEW_RANKS ? overview_rank_name(rank) : "other";
}

/* Removes and returns the name with the most alerts. The tally must not be empty. */
static struct str take_most_frequent(struct name_tally *t)
{
    size_t best = 0;
    struct str name;

    for (size_t i = 1; i < t->n; i++) {
        if (t->v[i].alerts > t->v[best].alerts ||
            (t->v[i].alerts == t->v[best].alerts && str_cmp(t->v[i].name, t->v[best].name) < 0))
            best = i;
    }
    name = t->v[best].name;
    t->v[best] = t->v[--t->n];
    return name;
}

static void put_worst(struct json_writer *w, struct site_summary *c)
{
    size_t n = 0;

    json_key_array(w, "worst_alerts");
    for (unsigned rank = 0; rank < OVERVIEW_RANKS; rank++) {
        for (; n < WORST_NAMES && c->names[rank].n > 0; n++) {
            struct str name = snapshot_text(take_most_frequent(&c->names[rank]));

            JSON_OBJECT(w, KV("alertname", name), KV("severity", rank_name(rank)));
        }
    }
    json_close_array(w);
}

static void put_alerts(struct json_writer *w, struct site_summary *c)
{
    json_key_object(w, "alerts");
    for (unsigned rank = 0; rank < OVERVIEW_RANKS; rank++)
        json_put_u64(w, rank_name(rank), c->active[rank]);
    json_put_u64(w, "suppressed", c->suppressed);
    json_close_object(w);
    put_worst(w, c);
}

static void add_on_call(struct json_writer *w, const struct global *g, const struct schedule *s,
                        struct arena *a)
{
    struct shift shift = schedule_at(s, overrides_of(g, s, a), node_now(g).wall_ms,
                                     zones_of_templates(&node_context(g)->zones));

    for (size_t n = 0; n < shift.people.n; n++)
        JSON_OBJECT(w, KV("user", shift.people.v[n]->user.name), KV("schedule", s->name));
}

static void put_roster(struct json_writer *w, const struct global *g, struct str site,
                       struct arena *a)
{
    const struct global_config *c = node_config(g);

    json_key_array(w, "roster");
    for (size_t n = 0; n < c->rosters_n; n++) {
        if (!roster_entry_has_site(&c->rosters[n], site))
            continue;
        VEC_EACH (&c->rosters[n].schedules, const struct str, name) {
            const struct schedule *s = global_config_find_schedule(c, *name);

            if (s != NULL)
                add_on_call(w, g, s, a);
        }
        VEC_EACH (&c->rosters[n].users, const struct str, name) {
            if (global_config_find_user(c, *name) != NULL)
                JSON_OBJECT(w, KV("user", *name));
        }
    }
    json_close_array(w);
}

static void put_hubs(struct json_writer *w, const struct global *g, const struct site_summary *c)
{
    json_key_array(w, "hubs");
    VEC_EACH (&c->hubs, const struct str, name) {
        const struct site *hub = site_find(g, *name);

        JSON_OBJECT(w, KV("site", *name),
                    kv_bool("reachable", hub != NULL && site_contact_has_any_edge(g, hub)));
    }
    json_close_array(w);
}

static void put_summary(struct json_writer *w, const struct global *g,
                        const struct site_summaries *all, struct site_summary *c)
{
    if (c->hubs.n > 0)
        put_hubs(w, g, c);
    if (all->with_alerts)
        put_alerts(w, c);
    if (!all->local)
        return;
    json_key(w, "local");
    JSON_OBJECT(w, KV("state", sharing_state_name(c->sharing.state)),
                KV("age_ms", c->sharing.age_ms), KV("alerts", c->alerts),
                KV("silences", c->silences), KV("omitted_alerts", c->omitted_alerts),
                KV("omitted_silences", c->omitted_silences),
                kv_bool("silences_off", c->silences_off));
}

void site_summary_put(struct json_writer *w, const struct global *g,
                      const struct site_summaries *all, const struct site *site)
{
    struct site_summary *c = find(all, str_from(site->name));

    if (c != NULL)
        put_summary(w, g, all, c);
    if (all->local && !site_contact_has_any_edge(g, site))
        put_roster(w, g, str_from(site->name), all->arena);
}

/* The local alerts of a site without edges are only as current as those of its worst hub. */
static void inherit_sharing(const struct global *g, const struct site_summaries *all,
                            struct site_summary *c)
{
    c->sharing = (struct sharing_status){SHARING_CURRENT, -1};
    VEC_EACH (&c->hubs, const struct str, name) {
        const struct site_summary *hub = site_find(g, *name) != NULL ? find(all, *name) : NULL;
        struct sharing_status status =
            hub != NULL ? hub->sharing : (struct sharing_status){SHARING_NO_DATA, -1};

        if (status.state <= c->sharing.state)
            c->sharing = status;
        c->silences_off |= hub != NULL && hub->silences_off;
    }
}

void site_summaries_put_without_edges(struct json_writer *w, const struct global *g,
                                      const struct site_summaries *all)
{
    json_key_array(w, "sites_without_edges");
    for (struct site_summary *c = all->table; c != NULL; c = c->hh.next) {
        if (site_find(g, c->name) != NULL)
            continue;
        inherit_sharing(g, all, c);
        json_open_object(w);
        json_put_str(w, "site", c->name);
        put_summary(w, g, all, c);
        json_close_object(w);
    }
    json_close_array(w);
}

void site_summary_put_edge(struct json_writer *w, const struct global *g, const struct stream *s)
{
    JSON_PUT(w, KV("url", edge_web_url(s)),
             KV("sharing", sharing_state_name(edge_sharing_status(g, s).state)));
}
