/* An inverted index from label pairs (name and value) to alert fingerprints, used for queries that
 * filter by a label.
 *
 * If more than ALERT_INDEX_LIST_MAX alerts have a pair, they are only counted, because such a query
 * returns so much that it can just as well scan the table. The index needs about 16 to 32 bytes for
 * each pair that is unique to an alert, and 8 to 12 bytes for each shared one. Pairs are identified
 * by a 64-bit hash, so the caller must check the labels of the results. */
#pragma once

#include "common/base/base.h"

#define ALERT_INDEX_LIST_MAX 16384

struct alert_index;

/* Returns true if an alert with this fingerprint still exists. */
typedef bool (*alert_index_known)(void *arg, uint64_t fp);

struct alert_index *alert_index_new(alert_index_known known, void *arg);
void alert_index_free(struct alert_index *ix);

void alert_index_add(struct alert_index *ix, uint64_t pair, uint64_t fp);
/* Removes an alert from a pair. The `known` callback must already return false for `fp`. The
 * fingerprint may stay in the pair's list for a while. */
void alert_index_remove(struct alert_index *ix, uint64_t pair, uint64_t fp);

/* Finds the fingerprints of all alerts that have the pair. The result is unordered, may contain
 * duplicates and deleted alerts, and is borrowed until the index changes. Returns false if too many
 * alerts have the pair. */
bool alert_index_find(const struct alert_index *ix, uint64_t pair, const uint64_t **ret,
                      size_t *ret_n);
size_t alert_index_bytes(const struct alert_index *ix);
