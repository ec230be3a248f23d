#include "global/core/views/sharing/site_summary.h"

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

struct counts {
    uint64_t active[OVERVIEW_RANKS], suppressed;
    uint64_t alerts, silences, omitted_alerts, omitted_silences; /* Only the local ones. */
};

static void count_forwarded(struct counts *c, const struct stream *s)
{
    const struct report *report;

    TAILQ_FOREACH (report, &s->reports, stream_link) {
        if (!report->holds_open || report_is_duplicate(report, NULL))
            continue;
        if (!report_is_pageable(report))
            c->suppressed++;
        else
            c->active[overview_rank(labels_get(report->s.labels, STR("severity")))]++;
    }
}

static void count_local(struct counts *c, const struct snapshot_entry *e, struct now now)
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

static void put_severities(struct json_writer *w, const struct site *site, struct counts c)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (s->firing_n > 0)
            count_forwarded(&c, s);
    }
    json_key_object(w, "alerts");
    for (unsigned rank = 0; rank < OVERVIEW_RANKS; rank++)
        json_put_u64(w, rank + 1 < OVERVIEW_RANKS ? overview_rank_name(rank) : "other",
                     c.active[rank]);
    json_put_u64(w, "suppressed", c.suppressed);
    json_close_object(w);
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

static bool withholds_silences(const struct site *site)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (s->snapshot != NULL && s->snapshot->silences_off)
            return true;
    }
    return false;
}

void site_summary_put(struct json_writer *w, const struct global *g, const struct site *site,
                      bool with_alerts)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct sharing_status status = site_sharing_status(g, site);
    struct site_union u = site_union_of(site, a);
    struct counts c = {.suppressed = 0};

    VEC_EACH (&u, const struct site_record, it)
        count_local(&c, it->entry, node_now(g));
    if (with_alerts)
        put_severities(w, site, c);
    json_key(w, "local");
    JSON_OBJECT(w, KV("state", sharing_state_name(status.state)), KV("age_ms", status.age_ms),
                KV("alerts", c.alerts), KV("silences", c.silences),
                KV("omitted_alerts", c.omitted_alerts), KV("omitted_silences", c.omitted_silences),
                kv_bool("silences_off", withholds_silences(site)));
    if (!site_contact_has_any_edge(g, site))
        put_roster(w, g, str_from(site->name), a);
}

void site_summary_put_edge(struct json_writer *w, const struct global *g, const struct stream *s)
{
    JSON_PUT(w, KV("url", edge_web_url(s)),
             KV("sharing", sharing_state_name(edge_sharing_status(g, s).state)));
}
