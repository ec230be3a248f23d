/* What is new against what is a flood: the rows that go up ahead of the others when many wait.
 *
 * Rows count by their labels `team` and `alertname`, each pair and each team in a bucket that
 * leaks. What finds room in its team's bucket is new. Of a team that floods an alert is new whose
 * own bucket has room, as many as a third one takes: a flood may have a new name in each row. Two
 * that share a bucket by chance are taken for one, which costs them their place and nothing else.
 */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#define FLOOD_BURST 100   /* rows at once that are none yet */
#define FLOOD_LEAK_MS 200 /* and one more each */
#define FLOOD_BUCKETS 1024

struct flood_key {
    uint32_t team, alert; /* hashes */
};

struct floods {
    struct flood_bucket {
        int64_t empty_ms; /* when it will have leaked all it has; 0: as new */
    } teams[FLOOD_BUCKETS], alerts[FLOOD_BUCKETS], names[FLOOD_BUCKETS];
};

struct flood_key flood_key_of(struct str team, struct str alertname);
bool floods_take(struct floods *f, struct flood_key key, int64_t now_ms); /* true: it is new */
