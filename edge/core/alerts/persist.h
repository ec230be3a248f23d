/* Alerts in the store. One that is forwarded has a row of its own, which goes to disk with the
 * spool's; all others are in the log (alert_log.h).
 *
 * The log is written anew from memory when most of it is out of date, or when the store has refused
 * some of it. That goes in slices, beside what else is logged; the old blocks go when all of the
 * new ones are on disk, the oldest first. So whatever a crash leaves has the last word on each
 * alert. */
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
    uint64_t rewrites; /* of the whole log */
};

struct edge_alert_rows *edge_alert_rows_new(void);
void edge_alert_rows_free(struct edge_alert_rows *rows);

/* What is known of it now; later, when nobody waits for that and the store is behind. */
void edge_put_alert_row(struct edge *e, struct alert *a, struct now now, struct out *out);
void edge_delete_alert_row(struct edge *e, struct alert *a, struct out *out);
/* The transaction that makes the alert's last forwarded transition durable; EDGE_TXN_LATE when its
 * rows were refused and wait for being put again. */
uint64_t edge_alert_txn(const struct edge *e, const struct alert *a, const struct out *out);

/* The store has refused some: all are to be written again. */
void edge_alert_rows_touch_all(struct edge *e, struct out *out);
/* While the store has room: a slice of what waits. False when it is to be called again at once. */
bool edge_alert_rows_write(struct edge *e, struct now now, struct out *out);
void edge_alert_rows_end_step(struct edge *e, struct out *out); /* puts the step's block */
size_t edge_alert_rows_waiting(const struct edge *e);
/* Returns the size of the block that this step has begun and not written yet. */
size_t edge_alert_rows_block_bytes(const struct edge *e);
struct edge_alert_rows_stats edge_alert_rows_stats(const struct edge *e);

MUST_CHECK int edge_restore_alert(struct edge *e, struct str key, struct str value, struct now now,
                                  struct err *err);
MUST_CHECK int edge_restore_alert_log(struct edge *e, struct str key, struct str value,
                                      struct now now, struct err *err);
void edge_alert_rows_start(struct edge *e); /* all rows have been restored */

void edge_alert_rows_metrics(const struct edge *e, struct metrics *m);

/* alert->forward_txn while the row that it stands for has been refused and not put again. */
#define EDGE_TXN_LATE UINT64_MAX
