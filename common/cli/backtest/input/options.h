/* The options that apply to every source of a trace. */
#pragma once

#include "common/cli/backtest/input/trace.h"

struct input_options {
    int64_t now_wall_ms;
    int64_t since_wall_ms, until_wall_ms, start_wall_ms; /* 0 if not given. */
    const char *zone;                                    /* NULL for the local time zone. */
    bool is_hub;            /* One edge receives all alerts, unless site_label is given. */
    const char *site_label; /* NULL if not given. */
    struct labels default_labels;
    const char *const *dropped_labels;
    size_t dropped_labels_n;
};

/* Adds each of the defaults that `l` lacks. The result borrows the strings. */
struct labels input_add_defaults(struct arena *a, struct labels l, struct labels defaults);
/* Applies the options to an alert's labels. *ret_site is "" if the alert has no site label. */
struct labels input_apply_options(const struct input_options *o, struct arena *a, struct labels l,
                                  struct str *ret_site);
