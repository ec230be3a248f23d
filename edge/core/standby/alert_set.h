/* A set of alerts with a size limit, identified in a way that all edges of a site agree on. Edges
 * use such sets to share which alerts have been acknowledged or paged for. A timestamp would not be
 * enough, because an edge that was down learns of an alert only when the sender repeats it, and
 * cannot know how long it has been firing. */
#pragma once

#include "common/base/now.h"

struct alert;
struct json_object;
struct json_writer;

struct standby_names { /* Alerts of one incident, in the order in which they were added. */
    struct standby_name {
        uint64_t name; /* A firing ID, or a fingerprint if `any_firing` is set. */
        /* The entry matches every firing of the alert for as long as the incident continues. Such
         * entries are not sent to peers, which could not determine which incident they refer to. */
        bool alert;
        int64_t heard_mono_ms; /* When the entry was added. */
        /* When this edge first saw the matching firing, or STANDBY_LONG_AGO if it has not yet. */
        int64_t since_mono_ms;
    } * v;
    size_t n, cap;
};

/* Adds the alert's current firing. Returns false if it is already in the set or the set is full. */
bool standby_names_add(struct standby_names *l, const struct alert *a, struct now now);
/* Returns whether the alert's current firing is in the set. since_mono_ms is when this edge first
 * saw that firing. */
bool standby_names_have(struct standby_names *l, const struct alert *a, int64_t since_mono_ms);
/* Returns whether any firing of the alert, including an earlier one, is in the set. */
bool standby_names_have_again(const struct standby_names *l, const struct alert *a);
/* Removes the entries that match every firing of an alert, so that only the listed firings still
 * match. */
void standby_names_forget_again(struct standby_names *l);
void standby_names_write(struct json_writer *w, const char *key, const struct standby_names *l);
/* Adds the firing IDs in the JSON array `key` of `o` to the set. Returns whether any were added. */
bool standby_names_take(struct standby_names *l, struct json_object *o, const char *key,
                        struct now now);
