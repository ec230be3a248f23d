/* Stores alerts in the database and restores them at startup. A forwarded alert has a separate row,
 * which is written in the same transaction as its spool row. An inhibition source gets such a row
 * once it is in doubt or kept firing (doubt.h). All other alerts are stored in the alert log
 * (unforwarded_alert_log.h).
 *
 * The log is rewritten from memory when most of it is obsolete, or when the database has rejected
 * part of it. The rewrite runs in slices, interleaved with normal logging. The old blocks are
 * deleted, oldest first, only after all new blocks are committed. After a crash at any point, the
 * log therefore still has the newest record of each alert. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct alert;
struct edge;
struct edge_alert_rows;
struct err;
struct metrics;
struct out;

struct edge_alert_rows_stats {
    size_t late;       /* alerts whose write has been postponed */
    size_t gone;       /* alerts whose deletion has been postponed */
    uint64_t rewrites; /* number of log rewrites that have been started */
};

struct edge_alert_rows *edge_alert_rows_new(void);
void edge_alert_rows_free(struct edge_alert_rows *rows);

/* Writes the alert's current state to the database. The write is postponed if the database is
 * behind and no response depends on it. */
void edge_put_alert_row(struct edge *e, struct alert *a, struct now now, struct out *out);
void edge_delete_alert_row(struct edge *e, struct alert *a, struct out *out);
/* Returns the transaction that stores the alert's last forwarded transition, or 0 if there is none.
 * Returns EDGE_TXN_REJECTED if the database may have rejected those rows and they have not been
 * rewritten yet. */
uint64_t edge_alert_txn(const struct edge *e, const struct alert *a, const struct out *out);

/* Marks all alerts to be written again, after the database has rejected rows. */
void edge_alert_rows_touch_all(struct edge *e, struct out *out);
/* Writes a slice of the postponed rows. Call it while the database's queue has room. Returns false
 * if it should be called again immediately. */
bool edge_alert_rows_write(struct edge *e, struct now now, struct out *out);
/* Writes the alert log block that this step has filled, if any. */
void edge_alert_rows_end_step(struct edge *e, struct out *out);
size_t edge_alert_rows_waiting(const struct edge *e);
/* Returns the size of the block that this step has begun and not written yet. */
size_t edge_alert_rows_block_bytes(const struct edge *e);
struct edge_alert_rows_stats edge_alert_rows_stats(const struct edge *e);

MUST_CHECK int edge_restore_alert(struct edge *e, struct str key, struct str value, struct now now,
                                  struct err *err);
MUST_CHECK int edge_restore_alert_log(struct edge *e, struct str key, struct str value,
                                      struct now now, struct err *err);
/* Frees the state that was needed for restoring. Call it after all rows have been restored. */
void edge_alert_rows_start(struct edge *e);

void edge_alert_rows_metrics(const struct edge *e, struct metrics *m);

/* The value of alert->forward_txn while the alert's row has been rejected by the database and not
 * yet rewritten. */
#define EDGE_TXN_REJECTED UINT64_MAX
