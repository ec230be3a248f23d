/* Encodes and decodes the database row of a forwarded alert (see docs/formats/edge-store.md). The
 * JSON is written and parsed without building json-c objects, because every forwarded alert has
 * such a row and all of them are read at startup. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/core/alerts/alert_table.h"

struct alert_row {
    struct alert_input in; /* its strings point into the row's value or into the arena */
    int64_t left_ms;
    bool firing, forwarded, repeated, extended;
};

struct str alert_row_key(uint64_t fp, char ret[17]);
void alert_row_add(struct buf *b, const struct alert *a, struct now now, struct arena *scratch);
MUST_CHECK int alert_row_read(struct str value, struct arena *a, struct alert_row *ret,
                              struct err *err);
