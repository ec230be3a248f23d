/* Encodes spool rows as a batch for a global node. */
#pragma once

#include "edge/core/spool/spool.h"

struct spool;

/* Describes the rows that one global node does not accept. It is sent voids (empty sequence ranges)
 * instead of them. */
struct spool_rejected {
    uint64_t *v; /* ascending sequence numbers of the rows that the node rejected */
    size_t n, cap;
    /* The row kinds that the node supports in addition to "episode". */
    char kinds[SPOOL_KINDS_MAX][SPOOL_KIND_CHARS + 1];
    size_t kinds_n;
};

/* Returns whether the node supports rows of `kind`. Returns true if `rejected` is NULL. */
bool spool_knows_kind(const struct spool_rejected *rejected, struct str kind);

/* Returns whether the node has rejected row `seq`. Returns false if `rejected` is NULL. */
bool spool_is_rejected(const struct spool_rejected *rejected, uint64_t seq);

/* Appends `"from":F,"to":T,"rows":[…],"voids":[…]` to `b`, without enclosing braces. The batch
 * starts at `from` and ends at `to`, or earlier if it reaches `rows_max` rows or about `bytes_max`
 * bytes. Returns T, the last sequence number covered. Requires from <= to <= spool_high. */
uint64_t spool_write_batch(const struct spool *s, uint64_t from, uint64_t to,
                           const struct spool_rejected *rejected, size_t rows_max, size_t bytes_max,
                           struct now now, struct buf *b, size_t *ret_rows);
