/* Decides which spool rows are priority rows. When many rows are waiting, priority rows are sent
 * first, so that a flood of alerts from one team does not delay unrelated alerts.
 *
 * Rows are rate-limited with leaky buckets, by their `team` and `alertname` labels. A row has
 * priority if its team's bucket has room. If the team is flooding, the row still has priority if
 * both the bucket for its (team, alertname) pair and a second bucket for the team have room. That
 * second bucket is needed because a flood may use a new alertname in every row. A hash collision
 * makes two keys share a bucket, which can only cost their rows the priority. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#define FLOOD_BURST 100   /* bucket capacity: a burst of up to this many rows is not a flood */
#define FLOOD_LEAK_MS 200 /* a bucket drains by one row in this time */
#define FLOOD_BUCKETS 1024

struct flood_key {
    uint32_t team, alert; /* hashes of the `team` and `alertname` labels */
};

struct floods {
    struct flood_bucket {
        int64_t empty_ms; /* when the bucket will have drained completely; 0 if unused */
    } teams[FLOOD_BUCKETS], alerts[FLOOD_BUCKETS], names[FLOOD_BUCKETS];
};

struct flood_key flood_key_of(struct str team, struct str alertname);
/* Counts a row in its buckets. Returns true if it is a priority row, and false if it is part of a
 * flood. */
bool floods_admit_priority(struct floods *f, struct flood_key key, int64_t now_ms);
