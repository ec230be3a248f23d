/* Loads Alertmanager's configuration file into an immutable snapshot. Settings that tocsin does not
 * implement are still parsed and validated, and are reported to the user instead of being silently
 * ignored. */
#pragma once

#include "common/core/config/event_recorder_schema.h"
#include "common/core/config/inhibit_load.h"
#include "common/core/config/tracing_schema.h"
#include "common/core/receivers/receivers_load.h"
#include "common/core/route/route.h"
#include "common/core/schema/diagnostics.h"

struct am_config {
    struct str original;   /* Original text of the file. */
    uint64_t content_hash; /* See config_content_hash. */
    struct am_global global;
    struct receivers receivers;
    const struct route *root;
    size_t routes_n;
    const struct inhibit_rule *inhibit_rules; /* In file order. */
    size_t inhibit_rules_n;
    /* Intervals from both mute_time_intervals and time_intervals. */
    struct named_intervals intervals;
    /* Template file globs, resolved against the configuration file's directory. */
    struct str_list templates;
    const struct tracing_config *tracing;               /* NULL if not configured. */
    const struct event_recorder_config *event_recorder; /* NULL if not configured. */

    struct arena *arena; /* Holds the whole snapshot. */
    struct route *tree;  /* Non-const alias of `root`, for am_config_free. */
    struct inhibit_rules inhibit;
};

/* Parses and validates a configuration. On failure, returns -EINVAL and adds at least one error to
 * the report. Time zone names are checked separately by am_config_check_locations. */
MUST_CHECK int am_config_parse(struct str text, enum matcher_mode mode, struct am_config **ret,
                               struct config_report *report);
void am_config_free(struct am_config *c);
/* Top-level schema, exported for the reference document. */
extern const struct config_section am_config_section;

/* Checks the time zone names in all time intervals. The core cannot read the tz database, so the
 * `known` callback reports whether a name exists. Returns -EINVAL and adds errors to the report if
 * any name is unknown. */
MUST_CHECK int am_config_check_locations(const struct am_config *c, struct config_report *report,
                                         bool (*known)(struct str location, void *arg), void *arg);
