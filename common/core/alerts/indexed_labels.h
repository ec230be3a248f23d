/* Decides which label names are in the alert index (alert_index.h), and owns that index. It
 * contains alertname and any name that a query has used. Most labels are never queried, and
 * indexing all of them would account for a quarter of the time and memory that a new alert
 * costs. */
#pragma once

#include "common/core/alerts/alert_blocks.h"
#include "common/core/alerts/alert_index.h"

#define INDEXED_LABELS_MAX 32      /* limit on indexed names; unused names are evicted */
#define INDEXED_LABEL_NAME_MAX 128 /* longest name that is indexed, in bytes */
#define INDEXED_LABELS_SLICE 4096  /* alerts indexed under a new name per call */

struct indexed_labels;

/* Creates the index. `blocks` is borrowed. */
struct indexed_labels *indexed_labels_new(const struct alert_blocks *blocks,
                                          alert_index_known known, void *arg);
void indexed_labels_free(struct indexed_labels *l);

/* Adds an alert to the index or removes it. An added alert must already have its strings. For a
 * removed alert, the `known` callback must already return false. */
void indexed_labels_update(struct indexed_labels *l, const struct alert *a, bool added);

/* These two functions implement alerts_with_label and alerts_index_more. */
bool indexed_labels_find(struct indexed_labels *l, struct str name, struct str value,
                         const uint64_t **ret, size_t *ret_n);
bool indexed_labels_build_slice(struct indexed_labels *l);
size_t indexed_labels_bytes(const struct indexed_labels *l);
