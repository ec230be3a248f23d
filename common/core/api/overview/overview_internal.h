/* Private declarations shared by the files of the overview module. */
#pragma once

#include "common/core/api/overview/overview.h"

/* A cached query and its last response. */
struct overview {
    TAILQ_ENTRY(overview) link; /* in the list of all queries, least recently used first */
    TAILQ_ENTRY(overview) work; /* in the queue of pending walks */
    struct buf key;             /* cache key, made from the raw query string */
    struct overview_query query;
    enum { OVERVIEW_IDLE, OVERVIEW_QUEUED, OVERVIEW_WALKING } state;
    void *walk;
    struct overview_tally tally;
    uint64_t walk_version;
    size_t walk_cost;

    bool answered;
    struct buf body;
    uint64_t version; /* version of the data that `body` was built from */
    int64_t polls_until_mono_ms;
};

/* Writes the response for a completed walk. */
void overview_write_response(struct overview *o, const struct overview_source *s, struct now now,
                             struct buf *b);
/* Parses an overview query. On failure, returns -EINVAL and sets *ret_error. `q` must be zeroed
 * before the call, and q->filter must be released with api_filter_clear even after a failure.
 * `query` is borrowed. */
MUST_CHECK int overview_query_parse(struct overview_query *q, struct str query, bool completes,
                                    enum matcher_mode mode, struct str *ret_error);
