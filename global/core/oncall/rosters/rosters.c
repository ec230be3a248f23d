#include "global/core/oncall/rosters/rosters.h"

#include "common/base/vec.h"
#include "common/core/monitoring/findings.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/roster_scope.h"
#include "global/core/oncall/edit_store/edit_sync.h"
#include "global/core/oncall/overrides.h"
#include "global/core/oncall/rosters/build.h"

/* A pass over all sites is spread over many engine steps, so that it does not delay a page. */
#define SITES_PER_STEP 4
#define PASS_INTERVAL_MS MS_PER_S

struct rosters {
    uint64_t revision; /* Increases whenever a roster may have changed. */
    int64_t day;       /* The UTC day of that revision. */
    uint64_t pass;     /* The revision at which the last pass began. */
    bool is_passing;
    int64_t next_pass_mono_ms;
    uint64_t sent, sent_bytes;
};

struct rosters *rosters_new(void)
{
    return xcalloc(1, sizeof(struct rosters));
}

void rosters_invalidate(struct global *g)
{
    node_modules(g)->rosters->revision++;
}

/* ---- sending ---- */

static bool may_send(const struct global *g, const struct stream *s)
{
    if (!s->roster.is_needed)
        return false;
    /* A roster without the edits would replace a correct one. */
    if (!edits_are_synchronized(g))
        return false;
    return duty_until_for_group(g, s) > node_now(g).mono_ms;
}

/* Returns the site's roster, or "" if there is none to send, and caches its hash. */
static struct str build(struct global *g, struct site *site, struct arena *a)
{
    struct str name = str_from(site->name);
    struct str text = site_has_roster(node_config(g), name) ? roster_build(g, name, a) : STR_EMPTY;

    site->roster.revision = node_modules(g)->rosters->revision;
    site->roster.is_too_large = text.n > ROSTER_BYTES_MAX;
    if (site->roster.is_too_large)
        text = STR_EMPTY;
    site->roster.hash = text.n > 0 ? roster_hash(text) : 0;
    return text;
}

static bool lacks_roster(struct global *g, const struct stream *s)
{
    if (s->site->roster.revision != node_modules(g)->rosters->revision) {
        struct arena *scratch CLEARED_ARENA = arena_new(0);

        (void)build(g, s->site, scratch);
    }
    return s->site->roster.hash != 0 && s->site->roster.hash != s->roster.hash;
}

void rosters_review(struct global *g, struct site *site)
{
    struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        s->roster.is_due = may_send(g, s) && lacks_roster(g, s);
        if (s->roster.is_due && s->poll_request != 0)
            stream_poll_set_due(g, s, node_now(g).mono_ms);
    }
}

void rosters_on_heartbeat(struct global *g, struct stream *s, const struct json_view *heartbeat)
{
    s->roster.is_needed = str_to_hex_u64(json_view_text(heartbeat, "roster"), &s->roster.hash);
    if (s->roster.is_needed)
        rosters_review(g, s->site);
}

static size_t write_roster(struct global *g, struct stream *s, struct json_writer *w)
{
    struct rosters *all = node_modules(g)->rosters;
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct str text = build(g, s->site, scratch);

    if (text.n == 0)
        return 0;
    JSON_PUT(w, KV("roster", text), KV("roster_at_ms", node_now(g).wall_ms));
    s->roster.hash = s->site->roster.hash;
    all->sent++;
    all->sent_bytes += text.n;
    return text.n;
}

size_t rosters_write(struct global *g, struct stream *s, struct json_writer *w)
{
    bool is_due = s->roster.is_due && may_send(g, s);

    s->roster.is_due = false;
    return is_due ? write_roster(g, s, w) : 0;
}

/* Returns whether any sites are left. */
static bool continue_pass(struct global *g, uint64_t pass)
{
    size_t n = 0;

    for (struct site *site = site_first(g); site != NULL; site = site_next(site)) {
        if (site->roster.pass == pass)
            continue;
        if (n++ == SITES_PER_STEP)
            return true;
        site->roster.pass = pass;
        rosters_review(g, site);
    }
    return false;
}

int64_t rosters_run(struct global *g)
{
    struct rosters *all = node_modules(g)->rosters;
    const struct now now = node_now(g);

    if (node_config(g)->rosters_n == 0)
        return TIME_NEVER;
    /* The next day needs no timer, because the heartbeats of a connected edge cause steps. */
    if (all->day != now.wall_ms / MS_PER_DAY) {
        all->day = now.wall_ms / MS_PER_DAY;
        all->revision++;
    }
    if (!all->is_passing) {
        if (all->pass == all->revision)
            return TIME_NEVER;
        if (now.mono_ms < all->next_pass_mono_ms)
            return all->next_pass_mono_ms;
        all->pass = all->revision;
        all->next_pass_mono_ms = now.mono_ms + PASS_INTERVAL_MS;
    }
    all->is_passing = continue_pass(g, all->pass);
    return now.mono_ms + 1;
}

/* ---- queries ---- */

static bool shares_contact(const struct global_config *c, struct str schedule, struct str key)
{
    for (size_t n = 0; n < c->rosters_n; n++) {
        const struct roster_entry *e = &c->rosters[n];

        if (str_is_among(key, e->contacts.v, e->contacts.n) &&
            str_is_among(schedule, e->schedules.v, e->schedules.n))
            return true;
    }
    return false;
}

bool rosters_need_contact(const struct global *g, struct str user, struct str key)
{
    const struct override_list all = overrides_all(g);

    VEC_EACH (&all, const struct override, o) {
        if (o->cancelled || o->ended || !str_eq_c(user, o->user))
            continue;
        if (shares_contact(node_config(g), str_from(o->schedule), key))
            return true;
    }
    return roster_needs_contact(node_config(g), user, key);
}

void rosters_check(const struct global *g, const struct stream *s, struct findings *f)
{
    if (!may_send(g, s))
        return;
    if (!site_has_roster(node_config(g), str_from(s->site->name)))
        findings_add(f, CHECK_STANDBY, CHECK_WARNING, "Add the site to \"rosters\" in global.yml.",
                     "The standby steps of site %s need a roster, but none is configured.",
                     s->site->name);
    else if (s->site->roster.is_too_large)
        findings_add(f, CHECK_STANDBY, CHECK_WARNING,
                     "List fewer schedules for the site under \"rosters\" in global.yml.",
                     "The roster of site %s is not updated, because it exceeds %zu KiB.",
                     s->site->name, (size_t)(ROSTER_BYTES_MAX / KIB(1)));
}

void rosters_metrics(const struct global *g, struct metrics *m)
{
    metrics_counter(m, "tocsin_global_rosters_sent_total", "Total number of rosters sent to edges.",
                    node_modules(g)->rosters->sent);
    metrics_counter(m, "tocsin_global_rosters_sent_bytes_total",
                    "Total size of the rosters sent to edges.",
                    node_modules(g)->rosters->sent_bytes);
}
