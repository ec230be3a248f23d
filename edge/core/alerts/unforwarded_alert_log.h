/* Encodes and decodes the alert log, which stores the alerts that are not forwarded (see
 * docs/formats/edge-store.md for the format).
 *
 * There may be a million such alerts, and a database row for each would cost more than all other
 * processing of an alert. No response waits for them to be stored, so the changes of one step are
 * written together as one row, called a block. A later record of an alert supersedes the earlier
 * ones. */
#pragma once

#include "common/base/id_map.h"
#include "edge/core/alerts/forwarded_alert_row.h"

/* Returns the database key of block `number`. Higher numbers get lower keys, so that the newest
 * block is restored first. */
struct str alert_log_key(uint64_t number, char ret[8]);
MUST_CHECK bool alert_log_number(struct str key, uint64_t *ret);

/* ---- writing ---- */

/* A block being written. To initialize it, zero the struct and set up `bytes`. */
struct alert_log_block {
    struct buf bytes; /* empty if the block has no records */
    uint64_t serial;  /* must differ between all blocks written for the same alert table */
    size_t forms_n, records_n;
    int64_t names_id; /* alert_form.names_id of the block's last form, if it has one */
    struct alert_packer packer;
};

void alert_log_block_clear(struct alert_log_block *b);
void alert_log_add_alert(struct alert_log_block *b, const struct alert *a, struct now now);
/* Adds a record with only the alert's state. An earlier record must contain its current labels and
 * annotations. */
void alert_log_add_state(struct alert_log_block *b, const struct alert *a, struct now now);
void alert_log_add_gone(struct alert_log_block *b, uint64_t fp);
/* Returns the block's value for the database, which is compressed if its alerts are large. */
struct str alert_log_value(const struct alert_log_block *b, struct arena *a);
/* Empties the block, so that it can be reused for the next one. */
void alert_log_next_block(struct alert_log_block *b);

/* ---- reading ---- */

struct alert_log_reader { /* Must be zeroed before the first use. */
    /* Maps each fingerprint seen to SEEN_DONE if the alert is done, or to the 1-based index in
     * `states` of a state that still needs its labels. */
    struct id_map seen;
    struct {
        struct alert_log_state *v;
        size_t n, cap;
    } states;
    uint64_t bytes; /* uncompressed size of the blocks that have been read */
};

/* Callback for alert_log_read. The strings in `row` are valid only during the call. */
typedef void (*alert_log_on_alert)(uint64_t fp, struct alert_row *row, void *arg);

/* Reads one block. Blocks must be passed from the newest to the oldest. Across all blocks,
 * `on_alert` is called once for each alert that has not been deleted, with its newest state. If the
 * block is malformed, the readable records are still reported and an error is returned. */
MUST_CHECK int alert_log_read(struct alert_log_reader *r, struct str block,
                              alert_log_on_alert on_alert, void *arg, struct err *err);
void alert_log_reader_clear(struct alert_log_reader *r);

/* Returns whether the log record `logged` takes precedence over the separate ALERT row of the same
 * alert. The other two arguments describe that row. */
bool alert_log_is_newer(const struct alert_row *logged, bool own_fires, int64_t own_starts_wall_ms);
