/* Decides whether a posted alert is firing, and for how long.
 *
 * As in Alertmanager, an alert fires until its endsAt. There are three exceptions:
 *
 * 1. A resolve that is dated before the current firing began is ignored. It comes from a replica
 *    that is still repeating the end of an earlier firing.
 * 2. An alert from Prometheus is extended past its endsAt while Prometheus keeps advancing endsAt
 *    at the speed of our clock. Otherwise a Prometheus whose clock is behind would never get an
 *    alert notified. Once Prometheus has resolved an alert, that startsAt is not extended again.
 * 3. A resolved alert stays resolved when Prometheus resends the same resolve, even if endsAt is in
 *    the future because the local clock has been stepped back.
 *
 * docs/decisions/sender-clocks.md explains the reasons. */
#pragma once

#include "common/core/alerts/alert_table.h"

/* Prometheus repeats a resolved alert for 15 minutes. The extra minute allows for delivery. */
#define RESOLVE_REPEAT_MS (16 * MS_PER_MIN)

struct alert_reading {
    int64_t left_ms; /* how long the alert fires without another post; ≤ 0 if it is resolved */
    bool ignored;    /* the post resolves an earlier firing and must not change the alert */
    bool extended;   /* the alert is extended past its endsAt, so left_ms is not based on endsAt */
};

/* Interprets the timestamps of a post. `a` is the alert before the post, or NULL if it is
 * unknown. */
struct alert_reading alert_read(const struct alert *a, const struct alert_input *in,
                                struct now now);

/* Records the post for later calls of alert_read. Call it before the post changes `a`. */
void alert_track(struct alert *a, const struct alert_input *in, struct now now);
/* Returns true if the alert has recorded posts, and none of their senders appears to be behind. */
bool alert_senders_are_on_time(const struct alert *a);
