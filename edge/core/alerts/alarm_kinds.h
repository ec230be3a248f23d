/* The kinds of alarm that an edge raises about itself. health/alarms.h describes and raises them.
 * They are listed here because forwarding has to recognize alarms in order to skip most of them. */
#pragma once

#include "common/core/model/labels.h"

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
    ALARM_RELOAD,
    ALARM_ALERTS_REJECTED,
    ALARM_EVENTS_REJECTED,
    ALARM_CERTIFICATE,
    ALARM_OTHER_SITES,
    ALARM_KINDS
};

struct alarm_kind {
    struct str alertname, severity, summary;
    bool of_site; /* The alarm concerns the whole site, so it has no `node` label. */
    /* Name of the label that identifies the alarm's subject. Empty if there is no single such
     * label. */
    struct str about;
};

extern const struct alarm_kind alarm_kinds[ALARM_KINDS];

/* Returns whether the alert's labels identify it as an alarm of this edge or of its site. */
bool edge_is_alarm(const struct edge *e, const struct alert *a);
/* Works like edge_is_alarm, but uses the site named in `f` instead of the active configuration. `f`
 * is NULL for an edge without a federation. */
bool edge_is_alarm_of(const struct edge *e, const struct federation_config *f,
                      const struct alert *a);
/* Returns whether the labels are those of an alarm that must not be forwarded. A critical alarm is
 * forwarded only if its routes at this edge notify no one. */
bool edge_keeps_alarm(const struct edge *e, struct labels labels);
