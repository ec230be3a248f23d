/* A set of alerts with a size limit, identified in a way that all edges of a site agree on. Edges
 * use such sets to share which alerts have been acknowledged or paged for. A timestamp would not be
 * enough, because an edge that was down learns of an alert only when the sender repeats it, and
 * cannot know how long it has been firing. */
#pragma once

#include "common/base/now.h"

struct json_view;
struct json_writer;

struct standby_alert_set { /* Alerts of one incident, in the order in which they were added. */
    struct standby_alert_entry {
        uint64_t id;           /* A firing ID. */
        int64_t added_mono_ms; /* When the entry was added. */
        /* When this edge first saw the matching firing, or STANDBY_LONG_AGO if it has not yet. */
        int64_t since_mono_ms;
    } * v;
    size_t n, cap;
};

/* Returns false if the firing is already in the set or the set is full. */
bool standby_alert_set_add(struct standby_alert_set *l, uint64_t firing_id, struct now now);
bool standby_alert_set_remove(struct standby_alert_set *l, uint64_t firing_id);
/* Returns whether the alert's current firing is in the set. since_mono_ms is when this edge first
 * saw that firing. */
bool standby_alert_set_has(struct standby_alert_set *l, uint64_t firing_id, int64_t since_mono_ms);
void standby_alert_set_write(struct json_writer *w, const char *key,
                             const struct standby_alert_set *l);
/* Adds the firing IDs in the JSON array `key` of `o` to the set. Returns whether any were added. */
bool standby_alert_set_merge(struct standby_alert_set *l, const struct json_view *o,
                             const char *key, struct now now);

struct standby_fingerprints {
    uint64_t *v;
    size_t n, cap;
};

void standby_fingerprints_sort(struct standby_fingerprints *l);
bool standby_fingerprints_have(const struct standby_fingerprints *sorted, uint64_t fp);
