/* Between the files of overviews. */
#pragma once

#include "common/core/api/overview/overview.h"

/* A question, and its last answer. */
struct overview {
    TAILQ_ENTRY(overview) link; /* of all: who was asked last stands last */
    TAILQ_ENTRY(overview) work; /* of those that are to be walked for, in turn */
    struct buf key;             /* what was asked, as it was asked */
    struct overview_query query;
    enum { OVERVIEW_IDLE, OVERVIEW_QUEUED, OVERVIEW_WALKING } state;
    void *walk;
    struct overview_tally tally;
    uint64_t walk_version;
    size_t walk_cost;

    bool answered;
    struct buf body;
    uint64_t version; /* of what it was made of */
    int64_t polls_until_mono_ms;
};

/* The answer of a walk that is over. */
void overview_answer(struct overview *o, const struct overview_source *s, struct now now,
                     struct buf *b);
/* -EINVAL with what is wrong. q was zeroed; api_filter_clear in any case. The query is lent. */
MUST_CHECK int overview_query_parse(struct overview_query *q, struct str query, bool completes,
                                    enum matcher_mode mode, struct str *ret_error);
