/* Remembers the last episode of each resolved alert for reopen_window, also after its row has left
 * the spool, so that the edge can measure the gap if the alert returns (M1). Each entry is stored
 * as an EDGE_ROW_RESOLVE row. */
#pragma once

#include "edge/core/spool/spool.h"

/* Beyond this number, the oldest entry is dropped, so its alert returns as a new firing. */
#define RECENT_RESOLVES_MAX 100000

struct recent_resolves {
    struct recent_resolve *by_fp; /* Iterates from the oldest resolve to the newest. */
};

void recent_resolves_clear(struct recent_resolves *t);
/* Returns the entry of `fp`, or NULL. The entry may be older than reopen_window. */
const struct spool_resolve *recent_resolves_find(const struct recent_resolves *t, uint64_t fp);
void recent_resolves_each(const struct recent_resolves *t,
                          void (*fn)(const struct spool_resolve *r, void *arg), void *arg);
/* Adds or replaces the entry of r->fp, whose episode numbers belong to `epoch`. */
void recent_resolves_put(struct recent_resolves *t, const struct spool_resolve *r, uint64_t epoch,
                         struct out *out);
void recent_resolves_remove(struct recent_resolves *t, uint64_t fp, struct out *out);
/* Removes up to `limit` entries whose alerts resolved at or before `mono_ms`. */
void recent_resolves_expire(struct recent_resolves *t, int64_t mono_ms, size_t limit,
                            struct out *out);
/* Restores a row. If it is damaged or from another epoch, its entry is restored as expired. */
void recent_resolves_restore(struct recent_resolves *t, const struct row_op *row, uint64_t epoch,
                             struct now now);
/* Sorts the entries after the last row has been restored. */
void recent_resolves_start(struct recent_resolves *t);
