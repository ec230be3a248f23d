/* Encodes spool rows as a batch for a global node. */
#pragma once

#include "edge/core/spool/spool.h"

struct spool;

/* What a node does not take: it gets voids in its place. */
struct spool_refused {
    uint64_t *v; /* rows, by seq, rising */
    size_t n, cap;
    char kinds[SPOOL_KINDS_MAX][SPOOL_KIND_CHARS + 1]; /* all that it knows beside episodes */
    size_t kinds_n;
};

bool spool_knows_kind(const struct spool_refused *refused, struct str kind); /* NULL: it does */

bool spool_is_refused(const struct spool_refused *refused, uint64_t seq); /* NULL: none is */

/* Writes `"from":F,"to":T,"rows":[…],"voids":[…]` without braces into b: rows from `from` on, at
 * most `to`, rows_max rows and about bytes_max bytes. Returns T. from ≤ to ≤ high. */
uint64_t spool_write_batch(const struct spool *s, uint64_t from, uint64_t to,
                           const struct spool_refused *refused, size_t rows_max, size_t bytes_max,
                           struct buf *b, size_t *ret_rows);
