/* The alerts that an edge's store has, in rows of their own and in the log: for whoever reads a
 * store and is no edge. */
#pragma once

#include "edge/core/alerts/alert_log.h"

/* The row's texts live for the call. */
typedef void (*stored_alerts_on_alert)(uint64_t fp, struct alert_row *row, bool logged, void *arg);

struct stored_alerts { /* with on_alert and arg set, and else zeroed */
    stored_alerts_on_alert on_alert;
    void *arg;
    struct alert_log_reader reader;
    struct id_map own; /* by fingerprint: which of `states`, from 1 */
    struct {
        struct own_state *v;
        size_t n, cap;
    } states;
};

/* The next row of the store, by kind and key; those of other kinds are passed over. on_alert hears
 * of an alert a second time when the log has a later one than its row, which did not fire. */
MUST_CHECK int stored_alerts_read(struct stored_alerts *s, uint32_t kind, struct str key,
                                  struct str value, struct err *err);
void stored_alerts_clear(struct stored_alerts *s);
