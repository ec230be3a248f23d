/* Alerts that are not forwarded, as a log in the store: docs/formats/edge-store.md has the bytes.
 * Nobody waits for them, and there may be a million: a row for each would cost more than all else
 * that is done with an alert. So what a step has changed is one row, a block of records, and a
 * later record of an alert stands for the earlier ones. */
#pragma once

#include "common/base/id_map.h"
#include "edge/core/alerts/alert_row.h"

/* Keys fall as numbers rise: a start reads the newest block first. */
struct str alert_log_key(uint64_t number, char ret[8]);
MUST_CHECK bool alert_log_number(struct str key, uint64_t *ret);

/* ---- writing ---- */

struct alert_log_block { /* with `bytes` set up, and else zeroed */
    struct buf bytes;    /* empty: it has no record */
    uint64_t serial;     /* no two that one table's alerts are written to have the same */
    size_t forms_n;
};

void alert_log_add_alert(struct alert_log_block *b, const struct alert *a, struct now now);
/* Of one whose texts are as an earlier record has them. */
void alert_log_add_state(struct alert_log_block *b, const struct alert *a, struct now now);
void alert_log_add_gone(struct alert_log_block *b, uint64_t fp);
void alert_log_next_block(struct alert_log_block *b); /* empties it */

/* ---- reading ---- */

struct alert_log_reader { /* zeroed at first */
    struct id_map seen;   /* by fingerprint: that it is settled, or which of `states` waits */
    struct {
        struct alert_log_state *v;
        size_t n, cap;
    } states;
};

/* The row's texts live for the call. */
typedef void (*alert_log_on_alert)(uint64_t fp, struct alert_row *row, void *arg);

/* The next older block. Over all of them on_alert is told once of each alert that is there, with
 * its newest state. After an error it has been told of what could be read. */
MUST_CHECK int alert_log_read(struct alert_log_reader *r, struct str block,
                              alert_log_on_alert on_alert, void *arg, struct err *err);
void alert_log_reader_clear(struct alert_log_reader *r);

/* Of an alert that has a row of its own, too: whether what the log says of it counts. */
bool alert_log_is_newer(const struct alert_row *logged, bool own_fires, int64_t own_starts_wall_ms);
