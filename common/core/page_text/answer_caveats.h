/* Words the part of a confirmation that says what an answer does not cover (M3). */
#pragma once

#include "common/base/arena.h"

/* The firing, unsuppressed alerts that no answer covers. Naming their sites is optional. */
struct unanswered_alerts {
    size_t n;
    const struct str *sites;
    size_t sites_n;
};

/* Returns a sentence such as "2 alerts at ams1, lon1 are still unacknowledged.", or "". */
struct str unanswered_text(struct unanswered_alerts u, struct arena *a);
/* Joins two sentences, either of which may be empty. */
struct str sentences_join(struct str first, struct str second, struct arena *a);
