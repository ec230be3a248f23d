/* Entries of receivers ("team/webhook[0]") that do not accept what they are sent, since when, and
 * why. One that accepts something is forgotten. */
#pragma once

#include "common/base/map.h"
#include "common/base/now.h"
#include "common/base/str.h"

struct outage {
    UT_hash_handle hh; /* in outages.all: the next one is hh.next */
    struct str entry;
    uint64_t n;                          /* attempts that failed or were refused */
    int64_t first_mono_ms, last_mono_ms; /* of them */
    char error[200];                     /* the last one's */
};

struct outages { /* zeroed is empty */
    struct outage *all;
};

void outages_clear(struct outages *o);
void outages_failed(struct outages *o, struct str entry, const char *error, struct now now);
void outages_over(struct outages *o, struct str entry);
/* NULL: it is not known to fail. */
const struct outage *outages_find(const struct outages *o, struct str entry);

struct notifier;
const struct outages *notifier_outages(const struct notifier *n); /* lent until its next call */
