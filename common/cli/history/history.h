/* Implements "tocsinctl history", which prints the events that a node has recorded, and defines the
 * "audit", "compare-paging", "duplicates" and "latency" commands. This header exports the history
 * query and time parsing, which those commands and "explain" share. */
#pragma once

#include "common/cli/lib/am_client.h"

struct history_request {
    const char *const *filters; /* Matchers that the alerts must satisfy. */
    size_t filters_n;
    int64_t since_wall_ms, until_wall_ms; /* An until_wall_ms of 0 means the current time. */
    const char *after, *before; /* Pagination cursors from an earlier response, or NULL. */
    const char *types; /* Selects all lines of these comma-separated types, unless it is NULL. */
    unsigned limit;
    /* Maximum number of alerts listed per line, or 0 for the server's small default. */
    unsigned names;
};

/* Sends one history query. Call cli_response_clear afterwards, even on failure. */
MUST_CHECK int history_get(const struct am *am, const struct history_request *q,
                           struct cli_response *ret, struct err *err);
/* Parses the time option `name`. A duration such as "3h" means that long ago. If the option is not
 * set, *ret_wall_ms is left unchanged. */
MUST_CHECK int history_time(const struct cli_args *a, const char *name, int64_t *ret_wall_ms,
                            struct err *err);

/* Entry points in audit.c, compare_paging.c, duplicates.c and latency.c. Their options are defined
 * in history.c. */
int audit_run(const struct cli_args *a);
int compare_paging_run(const struct cli_args *a);
int duplicates_run(const struct cli_args *a);
int latency_run(const struct cli_args *a);
