/* The kinds of alarm that an edge raises about itself. health/alarms.h describes and raises them.
 * They are listed here because forwarding has to recognize alarms in order to skip them. */
#pragma once

#include "common/base/str.h"

struct alert;
struct edge;
struct federation_config;

enum alarm_id {
    ALARM_UPLINK_DOWN,
    ALARM_SPOOL_FULL,
    ALARM_STORE_FAILING,
    ALARM_PEERS_MISSING,
    ALARM_CLOCK,
    ALARM_RECEIVER,
    ALARM_WEB_CONFIG,
    ALARM_ALERTS_REJECTED,
    ALARM_CERTIFICATE,
    ALARM_KINDS
};

struct alarm_kind {
    struct str alertname, severity, summary;
    bool of_site;     /* no label node */
    struct str about; /* the label that names its subject; empty: it has none, or several */
};

extern const struct alarm_kind alarm_kinds[ALARM_KINDS];

/* Its labels are those of an alarm of this node, or of its site. */
bool edge_is_alarm(const struct edge *e, const struct alert *a);
/* The same check, for the site named in `f` instead of the active one. `f` may be NULL. */
bool edge_is_alarm_of(const struct edge *e, const struct federation_config *f,
                      const struct alert *a);
