/* The configuration and the alerts that a backtest runs with. */
#pragma once

#include "common/cli/backtest/input/trace.h"
#include "common/cli/backtest/pagers.h"
#include "edge/core/config/config.h"
#include "global/core/config/config.h"

/* A firing of this length should be in a page, and a page after this time is late. */
#define LASTING_MS (5 * MS_PER_MIN)
#define QUICK_RECOVERY_MS (2 * MS_PER_MIN)

struct backtest {
    /* A path is NULL if the built-in default applies. */
    const char *alertmanager_path, *federation_path, *global_path;
    struct edge_config *edge;
    struct global_config *global;
    struct trace trace;
    const char *likely_site_label; /* See backtest_find_site_label. */
    struct pagers pagers;          /* Without any, the report has no comparison. */
    int64_t ack_after_ms;          /* TIME_NEVER if no one answers. */
    bool follows_routes, list_pages;
};

/* Loads the files, but none of their secrets, certificates or templates. On failure, appends the
 * errors and returns false. */
bool backtest_load_configs(struct backtest *b, struct buf *errors);
bool backtest_is_hub(const struct backtest *b);
/* Returns the site that the alert is about. At a hub, it differs from backtest_site_name. */
struct str backtest_alert_site(const struct backtest *b, const struct trace_alert *alert);
size_t backtest_count_sites(const struct backtest *b);
/* Makes tocsin page for the alerts of today's pagers, instead of the federation file's selection.
 */
void backtest_follow_routes(struct backtest *b);
void backtest_clear(struct backtest *b);

struct str backtest_zone_name(const struct backtest *b);
struct str backtest_site_name(const struct backtest *b, uint32_t site);
uint64_t backtest_alert_key(struct str site, uint64_t fp);
/* Returns how long the firing lasts within the period. */
int64_t backtest_duration_ms(const struct backtest *b, const struct trace_firing *f);
