/* Declares the state and the functions that only the files in lifecycle/ share. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct report;
struct out;
struct subject;

struct lifecycle {
    size_t open_n; /* Number of incidents that are not resolved. */
    uint64_t walk; /* Stamp of the latest traversal, which is compared with incident.reviewed. */
    struct {
        uint64_t opened, resolved, reopened, superseded;
        uint64_t acks, snoozes, acks_in_transit;
        uint64_t mirrors_cut, reports_forgotten, owners_changed;
    } counts;
    size_t lost_n; /* Number of incidents that recovery_step has to check. */
    int64_t lost_check_mono_ms;
    int64_t relay_review_mono_ms;
};

/* Looks up the incident's team and rule, and updates what its acknowledgements cover. */
void lifecycle_bind(struct global *g, struct incident *i);
/* Gives a new incident its subject, and counts it as open. */
void lifecycle_open(struct global *g, struct incident *i, const struct subject *subject);
void lifecycle_reopen(struct global *g, struct incident *i, struct out *out);
/* Resolves the incident. `change` is the change that the ledger records, either "resolved" or
 * "superseded". */
void lifecycle_resolve(struct global *g, struct incident *i, const char *change, const char *cause,
                       struct str who, struct out *out);
/* Adds a firing report to the incident that it belongs to, which is opened if necessary. */
void lifecycle_join(struct global *g, struct report *report, struct out *out);
/* Moves a report to `i` without reopening it. */
void lifecycle_add_resolved(struct global *g, struct incident *i, struct report *report,
                            struct out *out);
/* Links a report that has no incident to `i`, without any further effect. */
void lifecycle_link_report(struct incident *i, struct report *report);
