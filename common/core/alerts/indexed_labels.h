/* Decides which label names are in the alert index (alert_index.h), and owns that index. It
 * contains alertname and any name that a query has used. Most labels are never queried, and
 * indexing all of them would account for a quarter of the time and memory that a new alert
 * costs. */
#pragma once

#include "common/core/alerts/alert_blocks.h"
#include "common/core/alerts/alert_index.h"

#define ALERT_LOOKUP_NAMES_MAX 32 /* limit on indexed names; names that no alert has are evicted \
                                   */
#define ALERT_LOOKUP_NAME_MAX 128 /* longest name that is indexed, in bytes */
#define ALERT_LOOKUP_SLICE 4096   /* alerts indexed under a new name per call */

struct alert_lookup;

/* Creates the index. `blocks` is borrowed. */
struct alert_lookup *alert_lookup_new(const struct alert_blocks *blocks, alert_index_known known,
                                      void *arg);
void alert_lookup_free(struct alert_lookup *l);

/* Adds an alert to the index or removes it. An added alert must already have its strings. For a
 * removed alert, the `known` callback must already return false. */
void alert_lookup_change(struct alert_lookup *l, const struct alert *a, bool comes);

/* These two functions implement alerts_with_label and alerts_index_more. */
bool alert_lookup_find(struct alert_lookup *l, struct str name, struct str value,
                       const uint64_t **ret, size_t *ret_n);
bool alert_lookup_more(struct alert_lookup *l);
size_t alert_lookup_bytes(const struct alert_lookup *l);
