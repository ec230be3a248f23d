/* The kinds of row in an edge's database. docs/formats/edge-store.md describes their keys and
 * values. At startup, rows are restored in the order of their kinds. A number must never be
 * reused. */
#pragma once

#include "common/base/store_row.h"

enum edge_row_kind {
    EDGE_ROW_NFLOG = 1, /* notification log entries */
    EDGE_ROW_ALERT = 2, /* one row per alert that is or was forwarded, until the alert is swept */
    EDGE_ROW_SILENCE = 3,
    EDGE_ROW_GROUP = 4,     /* the time of each group's next flush */
    EDGE_ROW_ALERT_LOG = 5, /* blocks of records for the alerts that are not forwarded */
    /* Rows of the uplink and of standby. */
    EDGE_ROW_NODE = 10,    /* the stream's ID and epoch, and the spool's floor */
    EDGE_ROW_SPOOL = 11,   /* spool rows, by sequence number */
    EDGE_ROW_DUTY = 14,    /* the global node that was last granted paging duty */
    EDGE_ROW_MIRROR = 15,  /* incident mirrors received from global nodes */
    EDGE_ROW_STANDBY = 16, /* escalation steps that the edges ran on standby */
    EDGE_ROW_FOLLOWUP =
        17, /* pages that this edge sent on standby, and the follow-ups sent for them */
    EDGE_ROW_IMPORT = 20,       /* Alertmanager snapshot files that have been imported */
    EDGE_ROW_CLUSTER = 21,      /* marks that this edge had peers although none are configured */
    EDGE_ROW_MONITOR = 22,      /* when each monitored heartbeat was last received */
    EDGE_ROW_SENDER_ALERT = 24, /* the triggers and resolves of one deduplication key */
    EDGE_ROW_OUTAGE = 25,       /* the last failure of a standby receiver */
    EDGE_ROW_RESOLVE = 26,      /* the last episode of a recently resolved alert */
    EDGE_ROW_ROSTER = 27,       /* the site's roster */
    EDGE_ROW_DRILL = 28         /* the latest standby drill and confirmation */
};

/* Row kinds whose rows may be restored in any order within the kind. These rows can be numerous and
 * do not depend on each other. */
#define EDGE_ROWS_IN_ANY_ORDER \
    (ROW_KIND(EDGE_ROW_ALERT) | ROW_KIND(EDGE_ROW_SILENCE) | ROW_KIND(EDGE_ROW_GROUP) | \
     ROW_KIND(EDGE_ROW_MIRROR) | ROW_KIND(EDGE_ROW_SENDER_ALERT))
