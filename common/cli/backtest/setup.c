#include "common/cli/backtest/setup.h"

#include "common/base/hash.h"
#include "common/base/id_map.h"
#include "common/base/vec.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/lib/time_args.h"
#include "common/cli/simulate/load.h"
#include "common/daemon/daemon.h"
#include "common/io/sys/zoneinfo.h"
#include "global/core/cluster/sites/hubs.h"

#define DEFAULT_SITE "default"

static const char default_alertmanager[] = "route: {receiver: none}\n"
                                           "receivers: [{name: none}]\n";
static const char default_federation[] =
    "version: 1\n"
    "site: " DEFAULT_SITE "\n"
    "uplink:\n"
    "  trust_domain: backtest.invalid\n"
    "  tls: {cert_file: unused, key_file: unused, ca_file: unused}\n"
    "  globals: [{name: unused, url: 'https://backtest.invalid:1'}]\n";
static const char default_global[] =
    "receivers: [{name: pager, ntfy_configs: [{url: 'https://backtest.invalid', topic: pages}]}]\n"
    "users: [{name: on-call, notify: [{receiver: pager}]}]\n"
    "escalation_policies: [{name: default, steps: [{notify: [{user: on-call}], delay: 10m}]}]\n"
    "teams: [{name: root, members: [on-call], escalation_policy: default}]\n";

/* Leaves *text unchanged if `path` is NULL. */
static bool read_optional(const char *path, struct str *text, struct buf *errors)
{
    struct err err;

    if (path == NULL || daemon_read_file(path, cli_arena(), text, &err) == 0)
        return true;
    buf_add_fmt(errors, "%s\n", err.text);
    return false;
}

static bool load_edge(struct backtest *b, struct buf *errors)
{
    struct config_report am CLEARED_REPORT = {.name = str_from(b->alertmanager_path)};
    struct config_report federation CLEARED_REPORT = {.name = str_from(b->federation_path)};
    struct str am_text = str_from(default_alertmanager), text = str_from(default_federation);

    if (!read_optional(b->alertmanager_path, &am_text, errors) ||
        !read_optional(b->federation_path, &text, errors))
        return false;
    if (edge_config_parse(am_text, &text, MATCHER_FALLBACK, &b->edge, &am, &federation) == 0 &&
        am_config_check_locations(b->edge->am, &am, zoneinfo_known, cli_zones()) == 0)
        return true;
    config_report_add_errors(errors, &am);
    config_report_add_errors(errors, &federation);
    if (b->alertmanager_path == NULL)
        buf_add_fmt(errors, "If the federation file refers to receivers in alertmanager.yml, also "
                            "set --alertmanager.config.\n");
    return false;
}

static bool load_global(struct backtest *b, struct buf *errors)
{
    struct config_report report CLEARED_REPORT = {.name = STR("default configuration")};

    if (b->global_path != NULL) {
        b->global = preview_load_config(b->global_path, cli_zones(), false, errors);
    } else if (global_config_parse(str_from(default_global), MATCHER_FALLBACK, &b->global,
                                   &report) < 0) {
        config_report_add_errors(errors, &report);
    }
    if (b->global == NULL)
        return false;
    preview_warn_rejected(b->global, b->global_path);
    return true;
}

bool backtest_load_configs(struct backtest *b, struct buf *errors)
{
    return load_edge(b, errors) && load_global(b, errors);
}

void backtest_follow_routes(struct backtest *b)
{
    struct federation_config *f = b->edge->federation;

    b->follows_routes = true;
    f->forward_receivers =
        (struct forward_receivers){.n = b->pagers.n, .is_named = b->pagers.is_pager};
    f->has_forward_matchers = false;
}

void backtest_clear(struct backtest *b)
{
    edge_config_unref(b->edge);
    global_config_unref(b->global);
    trace_clear(&b->trace);
}

struct str backtest_zone_name(const struct backtest *b)
{
    return b->global->time_zone.n > 0 ? b->global->time_zone : STR("UTC");
}

struct str backtest_site_name(const struct backtest *b, uint32_t site)
{
    struct str name = b->trace.sites.v[site];
    bool input_has_sites = b->trace.sites.n > 1 || !str_eq_c(name, DEFAULT_SITE);

    return input_has_sites ? name : b->edge->federation->site;
}

bool backtest_is_hub(const struct backtest *b)
{
    return b->edge->federation->reports_for.sites_n > 0;
}

struct str backtest_alert_site(const struct backtest *b, const struct trace_alert *alert)
{
    struct str own = backtest_site_name(b, alert->site);
    struct str listed = hub_sites_of_alert(&b->edge->federation->reports_for, alert->labels);

    if (listed.n == 0 || (b->global_path != NULL && !hub_permits(b->global, own, listed)))
        return own;
    return listed;
}

size_t backtest_count_sites(const struct backtest *b)
{
    struct id_map seen = {0};
    size_t n = 0;

    VEC_EACH (&b->trace.alerts, const struct trace_alert, alert) {
        uint64_t id = str_hash(backtest_alert_site(b, alert));

        if (id_map_find(&seen, id) == 0)
            id_map_add(&seen, id, ++n);
    }
    id_map_clear(&seen);
    return n;
}

uint64_t backtest_alert_key(struct str site, uint64_t fp)
{
    return hash_mix(str_hash(site), fp);
}

int64_t backtest_duration_ms(const struct backtest *b, const struct trace_firing *f)
{
    return min_i64(f->end_wall_ms, b->trace.until_wall_ms) - f->start_wall_ms;
}
