/* Reads the alerts from an edge's database, both from their separate rows and from the alert log.
 * This is for code that inspects a database without running an edge. */
#pragma once

#include "edge/core/alerts/unforwarded_alert_log.h"

/* Callback for stored_alerts_read. The strings in `row` are valid only during the call. */
typedef void (*stored_alerts_on_alert)(uint64_t fp, struct alert_row *row, bool logged, void *arg);

struct stored_alerts { /* To initialize, zero the struct and set `on_alert` and `arg`. */
    stored_alerts_on_alert on_alert;
    void *arg;
    struct alert_log_reader reader;
    struct id_map own; /* maps a fingerprint to a 1-based index in `states` */
    struct {
        struct own_state *v;
        size_t n, cap;
    } states;
};

/* Processes one database row. Rows must be passed in order of kind and key, and rows that hold no
 * alerts are ignored. `on_alert` is called twice for an alert if its separate row is resolved and
 * the log has a later firing. */
MUST_CHECK int stored_alerts_read(struct stored_alerts *s, uint32_t kind, struct str key,
                                  struct str value, struct err *err);
void stored_alerts_clear(struct stored_alerts *s);
