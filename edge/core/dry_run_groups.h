/* Finds the notifications that an Alertmanager file produces for the alerts of a dry run.
 *
 * It uses the edge's routing, grouping, inhibition and deduplication. It builds no messages, so it
 * needs no templates or secrets, and every notification is delivered immediately. */
#pragma once

#include "common/core/group/groups.h"
#include "common/core/notify/nflog.h"

struct dry_run_groups;
struct edge;

/* The result of a flush for one integration. It is valid only during the callback. */
struct dry_run_flush {
    const struct flush *flush;
    const struct receiver_integration *to;
    enum notify_reason reason;
    bool closes; /* The integration was notified of firing alerts, and they have resolved. */
};

struct dry_run_observer {
    /* Selects the integrations to simulate. */
    bool (*wants)(const struct receiver *r, size_t integration, void *arg);
    /* May be omitted for a flush that sends nothing and has no changed alert. */
    void (*on_flush)(const struct dry_run_flush *f, void *arg);
    void *arg;
};

/* The edge must have its configuration, and must outlive the result. */
struct dry_run_groups *dry_run_groups_new(const struct edge *e, struct dry_run_observer observer,
                                          struct now now);
void dry_run_groups_free(struct dry_run_groups *d);

/* Call it when the edge's alert has started or stopped firing. */
void dry_run_groups_update(struct dry_run_groups *d, uint64_t fp, struct now now,
                           struct arena *scratch);
/* Returns when dry_run_groups_flush is due (monotonic), or TIME_NEVER. */
int64_t dry_run_groups_next_ms(const struct dry_run_groups *d);
/* Resets `scratch`. */
void dry_run_groups_flush(struct dry_run_groups *d, struct now now, struct arena *scratch);
