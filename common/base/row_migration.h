/* The interface between the store and the migration of a tier. While the store loads a database in
 * an earlier format, it passes each row to the migration before the engine receives it. */
#pragma once

#include "common/base/arena.h"
#include "common/base/store_row.h"

struct row_migration {
    int64_t format;      /* The format of the database. */
    struct arena *arena; /* Valid until the last row has been converted. */
    void *state;         /* NULL at first. A migration may keep data in the arena here. */
};

/* Converts a row to the current format, by replacing its value with one in m->arena or by setting
 * `remove`. The rows arrive in the order of their kinds. A row that cannot be parsed stays
 * unchanged. */
typedef void (*row_converter)(struct row_migration *m, struct row_op *row);
