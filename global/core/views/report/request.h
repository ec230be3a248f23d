/* Parses a request for a report, and copies what the report needs from the node. The calculation
 * can then run on another thread while the node keeps changing. */
#pragma once

#include "common/core/api/http_params.h"
#include "global/core/config/config.h"
#include "global/core/oncall/overrides.h"
#include "global/core/oncall/served_shifts.h"

#define REPORT_PERIOD_DEFAULT_MS (7 * MS_PER_DAY)
#define REPORT_PERIOD_DAYS_MAX 1830

/* A reason why the figures may be incomplete. */
struct report_gap {
    const char *kind;
    struct str text;
    int64_t from_wall_ms, until_wall_ms;
};

struct report_request {
    struct arena *arena;
    struct global_config *config; /* A reference. */
    const struct team *team;
    int64_t since_wall_ms, until_wall_ms, now_wall_ms; /* `until` is exclusive. */
    struct str time_zone;
    struct str csv_table; /* Empty for JSON. */
    struct override_list overrides;
    struct served_positions served;
    struct {
        struct report_gap *v;
        size_t n, cap;
    } gaps;
};

/* Returns -ENOENT for an unknown team and -EINVAL for any other invalid parameter. Call
 * report_request_clear afterwards, even on failure. Both must run on the node's thread. */
MUST_CHECK int report_request_read(const struct global *g, struct str query,
                                   struct report_request *ret, struct err *err);
/* Like report_request_read, but reads only the period and the time zone. */
MUST_CHECK int report_request_begin(const struct global *g, struct str query,
                                    struct report_request *ret, struct http_params *ret_params,
                                    struct err *err);
void report_request_clear(struct report_request *r);

/* Returns the end of the period, or the current time if that is earlier. */
int64_t report_request_end(const struct report_request *r);
/* Returns whether the report covers the team, which is NULL if it is not configured. */
bool report_request_covers(const struct report_request *r, const struct team *t);
/* Adds the part of a gap that overlaps the period, if there is one. The text is borrowed. */
void report_request_add_gap(struct report_request *r, struct report_gap gap);
