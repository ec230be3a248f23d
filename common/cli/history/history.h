/* Questions to an edge's history. */
#pragma once

#include "common/cli/lib/am_client.h"

struct history_wanted {
    const char *const *filters; /* matchers */
    size_t filters_n;
    int64_t since_wall_ms, until_wall_ms; /* until 0: now */
    const char *after, *before;           /* places that an answer has named; NULL: none */
    unsigned limit;
    unsigned names; /* alerts that a line names; 0: a few */
};

/* cli_answer_clear afterwards, on failure too. */
MUST_CHECK int history_get(const struct am *am, const struct history_wanted *q,
                           struct cli_answer *ret, struct err *err);
/* "3h", so long ago, or a time. text NULL leaves *ret. */
MUST_CHECK int history_time(const char *name, const char *text, int64_t *ret_wall_ms,
                            struct err *err);

/* Commands of their own files; their options are in history.c. */
int duplicates_run(const struct cli_args *a);
int latency_run(const struct cli_args *a);
