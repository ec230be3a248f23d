#include "edge/core/standby/roster/stored_roster.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/core/escalation/standby_id.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"

#include <errno.h>

#define COMPONENT "standby"

struct stored_roster *stored_roster_new(void)
{
    return xcalloc(1, sizeof(struct stored_roster));
}

void stored_roster_free(struct stored_roster *s)
{
    arena_free(s->arena);
    free(s);
}

/* ---- queries ---- */

static bool is_for_this_site(const struct edge *e, const struct roster *r)
{
    return edge_is_federated(e) && str_eq(r->site, edge_config(e)->federation->site);
}

const struct roster *edge_roster(const struct edge *e)
{
    const struct stored_roster *s = edge_modules(e)->roster;

    /* The database may come from a time when the edge belonged to another site. */
    return s->arena != NULL && is_for_this_site(e, &s->roster) ? &s->roster : NULL;
}

int64_t edge_roster_version(const struct edge *e)
{
    return edge_roster(e) != NULL ? edge_modules(e)->roster->version : 0;
}

int64_t edge_roster_age_ms(const struct edge *e, struct now now)
{
    return max_i64(now.wall_ms - edge_modules(e)->roster->sent_wall_ms, 0);
}

enum roster_state edge_roster_state(const struct edge *e, struct now now)
{
    if (!edge_config(e)->federation->standby.needs_roster)
        return ROSTER_UNUSED;
    if (edge_roster(e) == NULL)
        return ROSTER_MISSING;
    if (now.wall_ms >= edge_roster(e)->until_wall_ms)
        return ROSTER_EXPIRED;
    return edge_roster_age_ms(e, now) > ROSTER_OUTDATED_MS ? ROSTER_OUTDATED : ROSTER_CURRENT;
}

/* ---- storing ---- */

void stored_roster_write(const struct edge *e, struct json_writer *w)
{
    const struct stored_roster *s = edge_modules(e)->roster;

    JSON_PUT(w, KV("version", s->version), KV("roster_at_ms", s->sent_wall_ms),
             KV("roster", s->text));
}

void stored_roster_put_row(const struct edge *e, struct out *out)
{
    struct json_writer *w;

    if (edge_modules(e)->roster->arena == NULL)
        return;
    w = json_start(out_arena(out));
    stored_roster_write(e, w);
    out_put(out, EDGE_ROW_ROSTER, STR("roster"), json_finish(w));
}

static int replace(struct edge *e, const struct json_view *o, int64_t version, struct out *out,
                   struct err *err)
{
    struct stored_roster *s = edge_modules(e)->roster;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct arena *previous = s->arena;
    struct str text = STR_EMPTY;
    struct roster roster;
    int64_t sent_ms = 0;

    if (JSON_GET(o, err, INTO("roster", &text), INTO("roster_at_ms", &sent_ms)) < 0 ||
        roster_decode(text, a, &roster, err) < 0)
        return -EINVAL;
    if (out != NULL && !is_for_this_site(e, &roster))
        return err_set(err, -EINVAL, "the roster belongs to another site");
    if (out != NULL && !str_eq(text, s->text)) {
        s->updates++;
        OUT_LOG(out, LOG_INFO, COMPONENT, "roster updated", KV("schedules", roster.schedules.n),
                KV("users", roster.users.n));
    }
    s->roster = roster;
    s->text = arena_str(a, text);
    s->hash = roster_hash(text);
    s->sent_wall_ms = standby_clamp_time(sent_ms);
    s->version = standby_clamp_time(max_i64(version, sent_ms));
    s->arena = a;
    a = previous; /* NOLINT(clang-analyzer-deadcode.DeadStores): the cleanup frees it */
    if (out != NULL)
        stored_roster_put_row(e, out);
    return 0;
}

int stored_roster_merge(struct edge *e, const struct json_view *o, struct out *out, struct err *err)
{
    int64_t version = 0;

    if (JSON_GET(o, err, INTO("version", &version)) < 0)
        return -EINVAL;
    return version > edge_roster_version(e) ? replace(e, o, version, out, err) : 0;
}

int stored_roster_restore(struct edge *e, struct str row, struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o;

    if (json_view_parse_object(row, scratch, &o, NULL) < 0)
        return err_set(err, -EINVAL, "the stored roster is malformed");
    return stored_roster_merge(e, o, NULL, err);
}

/* ---- the uplink ---- */

static uint64_t current_hash(void *e)
{
    return edge_roster(e) != NULL ? edge_modules(e)->roster->hash : 0;
}

static void on_roster(const struct json_view *response, struct out *out, void *e)
{
    struct err err = {0};
    uint64_t n;

    if (replace(e, response, edge_roster_version(e) + 1, out, &err) == 0)
        return;
    n = ++edge_modules(e)->roster->rejected;
    if ((n & (n - 1)) == 0)
        OUT_LOG(out, LOG_ERROR, COMPONENT,
                "cannot use the roster from a global node; keeping the previous roster",
                KV("err", (const char *)err.text), KV("times", n));
}

struct uplink_roster_hooks stored_roster_hooks(struct edge *e)
{
    return (struct uplink_roster_hooks){.hash = current_hash, .on_roster = on_roster, .arg = e};
}

void stored_roster_metrics(const struct edge *e, struct metrics *m)
{
    const struct stored_roster *s = edge_modules(e)->roster;
    bool exists = edge_roster(e) != NULL;

    if (!edge_is_federated(e) || !edge_config(e)->federation->standby.needs_roster)
        return;
    metrics_gauge(m, "tocsin_standby_roster_updated_timestamp_seconds",
                  "Time at which a global node sent this edge's roster, or 0 if it is missing. "
                  "Present only if the standby steps need a roster.",
                  exists ? s->sent_wall_ms / MS_PER_S : 0);
    metrics_gauge(m, "tocsin_standby_roster_expiry_timestamp_seconds",
                  "Time at which the shifts in this edge's roster end, or 0 if it is missing.",
                  exists ? s->roster.until_wall_ms / MS_PER_S : 0);
    metrics_counter(m, "tocsin_standby_roster_updates_total",
                    "Total number of changed rosters received from global nodes or other edges.",
                    s->updates);
    metrics_counter(m, "tocsin_standby_rosters_rejected_total",
                    "Total number of rosters from global nodes that this edge could not use.",
                    s->rejected);
}
