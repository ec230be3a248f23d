#include "edge/core/senders/manual_resolves.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/standby_id.h"
#include "edge/core/senders/sender_alerts_internal.h"
#include "edge/core/uplink/clock_samples.h"
#include "edge/core/uplink/uplink.h"

#define SCAN_EVERY_MS MS_PER_S
/* The error of a measured clock offset. In doubt, a trigger counts as later than the resolve. */
#define CLOCK_ERROR_MS (2 * MS_PER_S)

struct manual_resolve {
    uint64_t firing_id;
    int64_t mono_ms;
    UT_hash_handle hh;
};

struct scan {
    struct manual_resolve *by_id;
    struct arena *arena;
    struct now now; /* with the wall clock of the global tier */
};

/* Uses the clock that is furthest ahead, so that a resolve never looks more recent than it is. */
static struct now global_now(const struct uplink *u, struct now now)
{
    struct uplink_clock clocks[UPLINK_GLOBALS_MAX];
    size_t n = uplink_clocks(u, now, clocks);
    int64_t ahead_ms = INT64_MIN;

    for (size_t i = 0; i < n; i++)
        ahead_ms = max_i64(ahead_ms, clocks[i].ahead_ms + clocks[i].corrected_ms);
    if (n > 0)
        now.wall_ms += ahead_ms - uplink_clock_correction_ms(u);
    return now;
}

static void add_resolve(struct scan *scan, uint64_t firing_id, int64_t mono_ms)
{
    struct manual_resolve *r;

    HASH_FIND(hh, scan->by_id, &firing_id, sizeof(firing_id), r);
    if (r == NULL) {
        r = ARENA_NEW(scan->arena, struct manual_resolve);
        r->firing_id = firing_id;
        r->mono_ms = mono_ms;
        HASH_ADD(hh, scan->by_id, firing_id, sizeof(firing_id), r);
    }
    r->mono_ms = min_i64(r->mono_ms, mono_ms);
}

static void on_mirror(struct str incident UNUSED, struct str body, int64_t taken_mono_ms, void *arg)
{
    const struct json_view *o, *ids = NULL;
    struct scan *scan = arg;
    int64_t wall_ms = 0, age_ms;
    uint64_t id;

    if (!str_contains(body, STR("\"forced_alerts\"")) ||
        json_view_parse_object(body, scan->arena, &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO_ARRAY("forced_alerts", &ids), INTO("resolved_at_ms", &wall_ms)) < 0)
        return;
    age_ms = scan->now.wall_ms - clamp_i64(wall_ms, 0, scan->now.wall_ms);
    JSON_VIEW_EACH (ids, it) {
        if (json_view_is(it, JSON_STRING) && str_to_hex_u64(it->text, &id))
            add_resolve(scan, id, min_i64(scan->now.mono_ms - age_ms, taken_mono_ms));
    }
}

static const struct manual_resolve *find_resolve(const struct scan *scan, struct str site,
                                                 const struct sender_record *record)
{
    const struct manual_resolve *r = NULL;

    for (size_t i = 0; i < record->n && r == NULL; i++) {
        uint64_t id = standby_site_firing_id(site, record->v[i].fp, record->v[i].starts_wall_ms);

        if (record->v[i].content != NULL)
            HASH_FIND(hh, scan->by_id, &id, sizeof(id), r);
    }
    return r;
}

/* A trigger that arrived after the manual resolve, but before its mirror, was mistaken for a
 * repeat. It starts a new firing instead. */
static void apply(const struct manual_resolve *r, struct str site, struct record_trigger *t)
{
    if (t->mono_ms < r->mono_ms - CLOCK_ERROR_MS ||
        standby_site_firing_id(site, t->fp, t->wall_ms) == r->firing_id)
        record_trigger_close(t);
    else
        t->starts_wall_ms = t->wall_ms;
}

static void apply_all(struct edge *e, const struct scan *scan, struct now now, struct out *out)
{
    struct str site = edge_config(e)->federation->site;
    struct sender_entry *entry, *next;

    TAILQ_FOREACH_SAFE (entry, &edge_modules(e)->sender_alerts->table.open, open_link, next) {
        const struct manual_resolve *r = find_resolve(scan, site, &entry->record);

        if (r == NULL)
            continue;
        VEC_EACH (&entry->record, struct record_trigger, t)
            apply(r, site, t);
        sender_alerts_publish(e, entry, now, out);
    }
}

int64_t sender_manual_resolves_run(struct edge *e, struct now now, struct out *out)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;
    uint64_t taken = uplink_mirrors_received(edge_uplink(e));
    struct scan scan = {.arena = out_arena(out)};

    if (!edge_is_federated(e) || TAILQ_EMPTY(&s->table.open) || taken == s->mirrors_seen)
        return TIME_NEVER;
    if (now.mono_ms < s->mirrors_seen_mono_ms + SCAN_EVERY_MS)
        return s->mirrors_seen_mono_ms + SCAN_EVERY_MS;
    scan.now = global_now(edge_uplink(e), now);
    uplink_each_mirror(edge_uplink(e), s->mirrors_seen_mono_ms, on_mirror, &scan);
    s->mirrors_seen = taken;
    s->mirrors_seen_mono_ms = now.mono_ms;
    if (scan.by_id != NULL)
        apply_all(e, &scan, now, out);
    HASH_CLEAR(hh, scan.by_id);
    return TIME_NEVER;
}
