/* The kinds of row in an edge's store; docs/formats/edge-store.md has their keys and values. Kinds
 * are restored in this order. Numbers are never reused. */
#pragma once

#include "common/base/store_row.h"

enum edge_row_kind {
    EDGE_ROW_NFLOG = 1, /* notification log entries */
    EDGE_ROW_ALERT = 2, /* alerts that are or were forwarded, until they are swept */
    EDGE_ROW_SILENCE = 3,
    EDGE_ROW_GROUP = 4,     /* when each group is due */
    EDGE_ROW_ALERT_LOG = 5, /* the other alerts, in blocks */
    /* the uplink's own */
    EDGE_ROW_NODE = 10,    /* the stream's name and epoch, the spool's floor */
    EDGE_ROW_SPOOL = 11,   /* spool rows, by sequence number */
    EDGE_ROW_DUTY = 14,    /* the node last granted */
    EDGE_ROW_MIRROR = 15,  /* mirrors of incidents */
    EDGE_ROW_STANDBY = 16, /* steps that edges took for want of a global node */
    EDGE_ROW_TOLD = 17,    /* whom this edge has paged then, and what they have heard since */
    EDGE_ROW_IMPORT = 20,  /* files of an Alertmanager that have been taken over */
    EDGE_ROW_CLUSTER = 21, /* there were others in the cluster */
    EDGE_ROW_MONITOR = 22, /* when heartbeats were last heard */
    EDGE_ROW_SENDER = 23   /* written by earlier versions only, and ignored */
};

/* Those of which there may be many, and that do not depend on each other. */
#define EDGE_ROWS_IN_ANY_ORDER \
    (ROW_KIND(EDGE_ROW_ALERT) | ROW_KIND(EDGE_ROW_SILENCE) | ROW_KIND(EDGE_ROW_GROUP) | \
     ROW_KIND(EDGE_ROW_MIRROR))
