/* Tracks which integrations (such as "team/webhook[0]") are failing, since when, and why. An
 * integration is removed as soon as it accepts a message. */
#pragma once

#include "common/base/map.h"
#include "common/base/now.h"
#include "common/base/str.h"

struct outage {
    UT_hash_handle hh; /* in outages.all; iterate with hh.next */
    struct str entry;
    uint64_t n;                          /* number of attempts that failed or were rejected */
    int64_t first_mono_ms, last_mono_ms; /* times of the first and the last failure */
    char error[200];                     /* error message of the last failure */
};

struct outages { /* A zeroed struct is an empty set. */
    struct outage *all;
};

void outages_clear(struct outages *o);
void outages_failed(struct outages *o, struct str entry, const char *error, struct now now);
void outages_recovered(struct outages *o, struct str entry);
/* Returns the integration's outage, or NULL if it is not known to be failing. */
const struct outage *outages_find(const struct outages *o, struct str entry);

/* Returns the entry without its integration, such as "team". */
struct str outage_recipient(const struct outage *o);

struct notifier;
/* Returns the notifier's outages, which are borrowed until the next call to the notifier. */
const struct outages *notifier_outages(const struct notifier *n);
