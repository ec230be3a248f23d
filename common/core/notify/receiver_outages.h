/* Tracks which integrations (such as "team/webhook[0]") are failing, since when, and why. An
 * integration is removed as soon as it accepts a message. The set can be stored, so that the status
 * check still reports a failure after a restart. */
#pragma once

#include "common/base/map.h"
#include "common/core/engine/engine.h"

#define OUTAGE_ROW_PREFIX "outage/"

struct outage {
    UT_hash_handle hh; /* in outages.all; iterate with hh.next */
    struct str entry;
    uint64_t n;                          /* number of attempts that failed or were rejected */
    int64_t first_mono_ms, last_mono_ms; /* times of the first and the last failure */
    char error[200];                     /* error message of the last failure */
};

struct outages { /* A zeroed struct is an empty set. */
    struct outage *all;
    uint32_t row_kind; /* 0 if the set is not stored. */
};

void outages_clear(struct outages *o);
void outages_failed(struct outages *o, struct str entry, const char *error, struct now now,
                    struct out *out);
void outages_recovered(struct outages *o, struct str entry, struct out *out);
bool outages_restore(struct outages *o, const struct row_op *row, struct now now);
/* Returns the integration's outage, or NULL if it is not known to be failing. */
struct outage *outages_find(const struct outages *o, struct str entry);

/* Returns the entry without its integration, such as "team". */
struct str outage_recipient(const struct outage *o);

struct notifier;
/* Returns the notifier's outages, which are borrowed until the next call to the notifier. */
const struct outages *notifier_outages(const struct notifier *n);
