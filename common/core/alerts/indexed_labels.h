/* Which labels of a table's alerts are in its index (alert_index.h): alertname, and those that
 * somebody has asked by. Nobody ever asks by most of them, and to file them all would be a quarter
 * of what a new alert costs, in time and in memory. */
#pragma once

#include "common/core/alerts/alert_blocks.h"
#include "common/core/alerts/alert_index.h"

#define ALERT_LOOKUP_NAMES_MAX 32 /* that alerts have; others are not filed */
#define ALERT_LOOKUP_NAME_MAX 128 /* bytes; a longer one is never filed */
#define ALERT_LOOKUP_SLICE 4096   /* alerts are filed under a new name at a time */

struct alert_lookup;

/* blocks: lent. */
struct alert_lookup *alert_lookup_new(const struct alert_blocks *blocks, alert_index_known known,
                                      void *arg);
void alert_lookup_free(struct alert_lookup *l);

/* It has come, with its texts; or it goes, and `known` already denies it. */
void alert_lookup_change(struct alert_lookup *l, const struct alert *a, bool comes);

/* As alerts_with_label and alerts_index_more. */
bool alert_lookup_find(struct alert_lookup *l, struct str name, struct str value,
                       const uint64_t **ret, size_t *ret_n);
bool alert_lookup_more(struct alert_lookup *l);
size_t alert_lookup_bytes(const struct alert_lookup *l);
