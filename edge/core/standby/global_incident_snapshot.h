/* A snapshot of the global tier's view of the site's incidents, which includes their
 * acknowledgements and when their next steps are due. It is built from the cached mirrors
 * (docs/formats/federation.md) and is replaced when further mirrors arrive.
 *
 * Queries take a standby ID in `id`. Several global incidents can have alerts with the same standby
 * ID. Returned strings and pointers are borrowed from the snapshot. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct ack;
struct ack_list;
struct alert;
struct edge;
struct spool_row;
struct standby;
struct standby_global_state;

/* What the global tier has decided about one firing. */
struct standby_verdict {
    struct str incident; /* The ID of its incident, or "". */
    bool is_paged;
    /* When its next page is due, which may be in the past. It is TIME_NEVER if no step follows, or
     * if the global node is too old to report it. */
    int64_t due_mono_ms;
    int64_t held_until_mono_ms;
    bool overrides_suppression; /* The global tier pages although this site suppresses the alert. */
    bool is_forced;
    int64_t forced_mono_ms;

    /* The answer that covers the firing. If it is NULL, the remaining fields are unused. */
    const struct ack *ack;
    const struct ack_list *acks; /* All answers of the same incident. */
    const struct ack *snooze;    /* The snooze that determines the end for this firing, or NULL. */
    int64_t ack_timeout_ms;
    int64_t expires_mono_ms;  /* When its answers time out, or TIME_NEVER. */
    int64_t returned_mono_ms; /* When a gap after the answer ended, or TIME_NEVER. */
};

bool standby_global_state_is_stale(const struct edge *e);
/* Replaces the edge's snapshot, and returns the number of mirrors that it has read. */
size_t standby_global_state_rebuild(struct edge *e, struct now now);
void standby_global_state_free(struct standby_global_state *k);
/* Converts a time in the past from the global nodes' wall clock. */
int64_t standby_global_mono(const struct standby_global_state *k, int64_t wall_ms);
/* Looks up the firing of a spool row. `contact_mono_ms` is when the site last had a paging node. */
struct standby_verdict standby_global_verdict(const struct edge *e, const char *id,
                                              const struct alert *alert,
                                              const struct spool_row *row, int64_t contact_mono_ms);

/* Describes the global incidents that have one standby ID. */
struct standby_global_summary {
    bool is_shared;  /* There are several such incidents. */
    struct str team; /* Their owner, or "" if it is unknown or they have different owners. */
    /* Their policies' shortest ack_timeout. 0 if they have none, and -1 if none was reported. */
    int64_t ack_timeout_ms;
    int64_t step_mono_ms; /* When a global node last took a step, or STANDBY_LONG_AGO. */
};

struct standby_global_summary standby_global_summary(const struct edge *e, const char *id);
/* Returns whether `incident` is an open global incident that has alerts with the standby ID. */
bool standby_global_has_incident(const struct standby *s, const char *id, struct str incident);
bool standby_global_has_ack(const struct standby *s, const char *id, struct str ack);
/* Returns whether the global tier has revoked the acknowledgement whose ID is `ack`. */
bool standby_global_ack_is_revoked(const struct standby *s, const char *id, struct str ack,
                                   int64_t given_mono_ms);
