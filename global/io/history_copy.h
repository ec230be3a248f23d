/* Copies this node's history.db into PostgreSQL, on a thread of its own: neither the loop nor the
 * local history waits for it, and after an outage it goes on where it was.
 *
 * PostgreSQL knows each block by a digest and takes it in one transaction with its lines
 * (postgres_schema.sql). So it can be asked where to go on, whatever broke, was lost or restored on
 * either side, and nothing is there twice. */
#pragma once

#include "common/base/buf.h"
#include "global/core/config/history_config.h"

struct history_copy;

struct history_copy_options { /* copied */
    const char *folder;       /* of history.db */
    const char *node;         /* whose it is */
    const char *config_file;  /* where `dsn` stands */
};

struct history_copy *history_copy_new(const struct history_copy_options *o);
/* Ends what is under way; the next start goes on with it. NULL is fine. */
void history_copy_free(struct history_copy *c);

/* From now on there, or nowhere. Copied. */
void history_copy_configure(struct history_copy *c, const struct postgres_config *config);

struct history_copy_stats {
    bool wanted;
    uint64_t rows, errors, retention_errors;
    uint64_t missed_blocks;     /* forgotten here before they were there */
    int64_t waits_from_wall_ms; /* the oldest line that is not there; 0: all are */
};
void history_copy_stats_get(struct history_copy *c, struct history_copy_stats *ret);
void history_copy_metrics(struct history_copy *c, struct buf *b);
