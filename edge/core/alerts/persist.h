/* Alerts in the store. One that is forwarded has a row of its own, which goes to disk with the
 * spool's; all others are in the log (alert_log.h).
 *
 * The log is written anew from memory when most of it is out of date, or when the store has refused
 * some of it. That goes in slices, beside what else is logged; the old blocks go when all of the
 * new ones are on disk, the oldest first. So whatever a crash leaves has the last word on each
 * alert. */
#pragma once

#include "common/core/engine/engine.h"
#include "edge/core/alerts/alert_log.h"

struct edge;
struct metrics;
struct out;

struct edge_alert_rows {
    struct alert_log_block block;   /* of this step */
    struct alert_log_reader reader; /* until the start */
    uint64_t first, next;           /* numbers of the blocks that may be there: [first, next) */
    uint64_t bytes, bytes_anew;     /* written since it was begun anew; of them, by that itself */
    struct {
        bool under_way;
        size_t place;    /* for alerts_next */
        uint64_t before; /* the blocks before this one are needless when it is over */
        uint64_t gone;   /* those before this one have been removed, as of `txn` */
        uint64_t txn;    /* to be stored before any more are */
        uint64_t times;
    } anew;
    size_t late_n;     /* alerts with `late` set */
    size_t late_place; /* where to go on looking for them */
    struct {
        struct gone_alert {
            uint64_t fp;
            bool own_row, logged;
        } * v;
        size_t n, cap;
    } gone; /* alerts that are no more, of which the store is still to hear */
};

void edge_alert_rows_init(struct edge *e);
void edge_alert_rows_free(struct edge *e);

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

MUST_CHECK int edge_restore_alert(struct edge *e, struct str key, struct str value, struct now now,
                                  struct err *err);
MUST_CHECK int edge_restore_alert_log(struct edge *e, struct str key, struct str value,
                                      struct now now, struct err *err);
void edge_alert_rows_start(struct edge *e); /* all rows have been restored */

void edge_alert_rows_metrics(const struct edge *e, struct metrics *m);

/* alert->forward_txn while the row that it stands for has been refused and not put again. */
#define EDGE_TXN_LATE UINT64_MAX
