/* Counts the pages that result from the notifications of today's Alertmanager file. */
#pragma once

#include "common/base/id_map.h"
#include "common/cli/backtest/setup.h"

struct dry_run_flush;

/* Describes the latest firing of an alert. */
struct today_alert {
    bool is_muted;    /* At least one flush has muted it. */
    bool is_notified; /* A pager knows of it, possibly from an update that pages no one. */
    bool is_paged;    /* A page has named it. */
    bool is_covered;  /* A page has named it, or a firing that it continues. */
};

struct today {
    uint64_t pages, wake_ups;
    struct today_alert *alerts; /* Indexed like the trace's alerts. */
    struct buf listed_pages; /* A JSON array, which is empty unless the backtest lists its pages. */

    /* The remaining members are private. */
    const struct backtest *backtest;
    const struct id_map *alerts_by_key;
    struct id_map open_groups;
    int64_t *awake_until_ms; /* By receiver index. */
    struct json_writer writer;
};

/* `alerts_by_key` maps each backtest_alert_key to the alert's index plus 1. */
void today_init(struct today *t, const struct backtest *b, const struct id_map *alerts_by_key);
void today_clear(struct today *t);

/* `previous` is the same alert's previous firing, or NULL. */
void today_on_start(struct today *t, const struct trace_firing *f,
                    const struct trace_firing *previous);
void today_on_flush(struct today *t, struct str site, const struct dry_run_flush *f);
void today_finish(struct today *t);
