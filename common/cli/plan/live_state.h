/* Reads the overrides, absences, open incidents and silences of a running global node, and reports
 * how the new configuration affects them. Only GET requests are sent. */
#pragma once

#include "common/cli/lib/http_client.h"
#include "global/core/oncall/comparison/comparison.h"

struct override_vec {
    struct override *v;
    size_t n, cap;
};

/* Appends the overrides that the node still has and that end after `from_wall_ms`. The overrides of
 * a schedule are in the order in which they apply. */
MUST_CHECK int live_read_overrides(const struct cli_http *h, int64_t from_wall_ms,
                                   struct override_vec *ret, struct err *err);
MUST_CHECK int live_compare_absences(const struct cli_http *h, const struct comparison *c,
                                     struct err *err);
MUST_CHECK int live_compare_incidents(const struct cli_http *h, const struct comparison *c,
                                      struct err *err);
MUST_CHECK int live_compare_silences(const struct cli_http *h, const struct comparison *c,
                                     struct err *err);
