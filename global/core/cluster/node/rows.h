/* Lists the kinds of rows in a global node's database. docs/formats/global-store.md specifies their
 * keys and values.
 *
 * Rows are restored in the order of these numbers, so a row can refer to rows of a lower kind.
 * Numbers are never reused. */
#pragma once

#include "common/base/store_row.h"

enum global_row {
    GLOBAL_ROW_META = 1,    /* Data about the node itself, such as its identity and counters. */
    GLOBAL_ROW_SITE = 2,    /* A site that has contacted this node. */
    GLOBAL_ROW_STREAM = 3,  /* A stream, with its edge, epoch, cursor and live window. */
    GLOBAL_ROW_REPORT = 4,  /* One alert according to one stream. The format calls it MEMBER. */
    GLOBAL_ROW_MIRROR = 5,  /* A mirror from this node or another node. */
    GLOBAL_ROW_MONITOR = 8, /* The time of a monitor's last heartbeat. */
    /* This kind and all higher ones belong to incidents. */
    GLOBAL_ROW_INCIDENT = 16,
    GLOBAL_ROW_TIMELINE = 17,
    /* 18 is reserved. */
};

/* The kinds that can have many rows, and whose rows can be restored in any order because they do
 * not depend on each other. */
#define GLOBAL_ROWS_IN_ANY_ORDER \
    (ROW_KIND(GLOBAL_ROW_REPORT) | ROW_KIND(GLOBAL_ROW_MIRROR) | ROW_KIND(GLOBAL_ROW_INCIDENT) | \
     ROW_KIND(GLOBAL_ROW_TIMELINE))
