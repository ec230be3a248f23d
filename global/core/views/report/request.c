#include "global/core/views/report/request.h"

#include "common/base/arrays.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/api/http_params.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/views/report/csv.h"

#include <errno.h>

#define UNTIL_MS_MAX INT64_C(32503680000000) /* The year 3000. */

int64_t report_request_end(const struct report_request *r)
{
    return min_i64(r->until_wall_ms, r->now_wall_ms);
}

bool report_request_covers(const struct report_request *r, const struct team *t)
{
    while (t != NULL && t != r->team)
        t = t->parent;
    return t != NULL || r->team->parent == NULL;
}

void report_request_add_gap(struct report_request *r, struct report_gap gap)
{
    if (gap.until_wall_ms < r->since_wall_ms || gap.from_wall_ms >= r->until_wall_ms)
        return;
    gap.from_wall_ms = max_i64(gap.from_wall_ms, r->since_wall_ms);
    gap.until_wall_ms = min_i64(gap.until_wall_ms, r->until_wall_ms);
    *VEC_PUSH(&r->gaps) = gap;
}

/* ---- parameters ---- */

static int read_time(const struct http_params *params, const char *name, int64_t *ret_wall_ms,
                     struct err *err)
{
    struct str text = http_param_get(params, name);

    if (text.n > 0 && time_parse(text, ret_wall_ms, err) < 0)
        return err_wrap(err, "%s", name);
    if (*ret_wall_ms < 0 || *ret_wall_ms > UNTIL_MS_MAX)
        return err_set(err, -EINVAL, "\"%s\" must be between the years 1970 and 3000", name);
    return 0;
}

static int read_period(const struct http_params *params, struct report_request *r, struct err *err)
{
    r->until_wall_ms = r->now_wall_ms;
    if (read_time(params, "until", &r->until_wall_ms, err) < 0)
        return err->code;
    r->since_wall_ms = max_i64(r->until_wall_ms - REPORT_PERIOD_DEFAULT_MS, 0);
    if (read_time(params, "since", &r->since_wall_ms, err) < 0)
        return err->code;
    if (r->since_wall_ms >= r->until_wall_ms)
        return err_set(err, -EINVAL, "\"since\" must be earlier than \"until\"");
    if (r->until_wall_ms - r->since_wall_ms > REPORT_PERIOD_DAYS_MAX * MS_PER_DAY)
        return err_set(err, -EINVAL, "the period is too long (maximum %d days)",
                       REPORT_PERIOD_DAYS_MAX);
    return 0;
}

static int read_time_zone(const struct global *g, struct str name, struct report_request *r,
                          struct err *err)
{
    const struct template_zones *zones = &node_context(g)->zones;
    struct str abbreviation;
    int offset_s;

    r->time_zone = name.n > 0 ? name : r->config->time_zone;
    if (r->time_zone.n == 0)
        r->time_zone = STR("UTC");
    if (name.n > 0 && zones->at != NULL &&
        !zones->at(name, 0, &offset_s, &abbreviation, zones->arg))
        return err_set(err, -EINVAL, "unknown time zone; use a name such as Europe/Berlin");
    return 0;
}

static int read_format(const struct http_params *params, struct report_request *r, struct err *err)
{
    struct str format = http_param_get(params, "format"), table = http_param_get(params, "table");

    if (table.n > 0 && !report_csv_has_table(table))
        return err_set(err, -EINVAL, "\"table\" must be " REPORT_CSV_TABLES);
    if (str_eq_c(format, "csv"))
        r->csv_table = table.n > 0 ? table : STR("summary");
    else if (format.n > 0 && !str_eq_c(format, "json"))
        return err_set(err, -EINVAL, "\"format\" must be json or csv");
    return 0;
}

/* ---- the state of the node ---- */

static void add_unreachable(const struct global *g, struct report_request *r)
{
    for (size_t n = 0; n < r->config->nodes_n; n++) {
        struct str name = r->config->nodes[n].name;

        if (str_eq_c(name, node_name(g)) || global_peer_alive(g, name))
            continue;
        report_request_add_gap(
            r, (struct report_gap){.kind = "node_unreachable",
                                   .text = arena_fmt(r->arena,
                                                     "Global node " STR_FMT " is unreachable, so "
                                                     "its latest pages may be missing.",
                                                     STR_ARG(name)),
                                   .until_wall_ms = r->now_wall_ms});
    }
    for (struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        if (!s->silent)
            continue;
        report_request_add_gap(
            r, (struct report_gap){.kind = "site_unreachable",
                                   .text = arena_fmt(r->arena,
                                                     "Site %s is unreachable. Its incidents and "
                                                     "standby pages are added when it reconnects.",
                                                     s->name),
                                   .from_wall_ms = s->since_wall_ms - r->config->silent_after_ms,
                                   .until_wall_ms = r->now_wall_ms});
    }
}

int report_request_begin(const struct global *g, struct str query, struct report_request *ret,
                         struct http_params *ret_params, struct err *err)
{
    *ret = (struct report_request){.arena = arena_new(0),
                                   .config = global_config_ref(node_config(g)),
                                   .now_wall_ms = node_now(g).wall_ms};
    *ret_params = http_query_parse(arena_str(ret->arena, query), ret->arena);
    if (read_period(ret_params, ret, err) < 0 ||
        read_time_zone(g, http_param_get(ret_params, "time_zone"), ret, err) < 0)
        return err->code;
    add_unreachable(g, ret);
    return 0;
}

int report_request_read(const struct global *g, struct str query, struct report_request *ret,
                        struct err *err)
{
    struct http_params params;
    struct str team;

    if (report_request_begin(g, query, ret, &params, err) < 0 || read_format(&params, ret, err) < 0)
        return err->code;
    team = http_param_get(&params, "team");
    ret->team = team.n > 0 ? global_config_find_team(ret->config, team) : ret->config->root;
    if (ret->team == NULL)
        return err_set(err, -ENOENT, "team \"" STR_FMT "\" not found", STR_ARG(team));
    ret->overrides = overrides_all(g);
    ret->overrides.v =
        arena_copy(ret->arena, ret->overrides.v, ret->overrides.n * sizeof(struct override));
    ret->served = served_shifts_copy(g, ret->since_wall_ms, ret->until_wall_ms, ret->arena);
    return 0;
}

void report_request_clear(struct report_request *r)
{
    VEC_CLEAR(&r->gaps);
    global_config_unref(r->config);
    arena_free(r->arena);
}
