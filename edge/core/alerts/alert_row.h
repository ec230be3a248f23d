/* An alert as a row of the store: docs/formats/edge-store.md. Written by hand and read without
 * objects in between, since every alert that is forwarded is one, and a start reads them all. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/core/alerts/alerts.h"

struct alert_row {
    struct alert_input in; /* texts lie in the row, or in the arena */
    int64_t left_ms;
    bool firing, forwarded, repeated, extended;
};

struct str alert_row_key(uint64_t fp, char ret[17]);
void alert_row_add(struct buf *b, const struct alert *a, struct now now, struct arena *scratch);
MUST_CHECK int alert_row_read(struct str value, struct arena *a, struct alert_row *ret,
                              struct err *err);
