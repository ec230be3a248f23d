#include "edge/core/alerts/alarm_kinds.h"

#include "common/core/alerts/alert_table.h"
#include "edge/core/node/node.h"

const struct alarm_kind alarm_kinds[ALARM_KINDS] = {
    [ALARM_UPLINK_DOWN] =
        {STR_INIT("TocsinUplinkDown"), STR_INIT("critical"),
         STR_INIT(
             "This edge cannot forward critical alerts to a global node that can page for this "
             "site. Local receivers are still notified, but the alerts might not be escalated.")},
    [ALARM_SPOOL_FULL] = {STR_INIT("TocsinSpoolFull"), STR_INIT("critical"),
                          STR_INIT(
                              "The spool is full, so new critical alerts are not forwarded to the "
                              "global tier. Only this site's receivers are notified. Restore the "
                              "connection to the global nodes or increase spool.max_bytes.")},
    [ALARM_STORE_FAILING] =
        {STR_INIT("TocsinStoreFailing"), STR_INIT("critical"),
         STR_INIT(
             "This edge cannot write to its database. It still sends notifications and forwards "
             "alerts, but unsaved data will be lost if it restarts. Check the disk.")},
    [ALARM_PEERS_MISSING] = {STR_INIT("TocsinPeersMissing"), STR_INIT("warning"), STR_INIT(""),
                             true},
    [ALARM_CLOCK] = {STR_INIT("TocsinClockWrong"), STR_INIT("warning"), STR_INIT(""), true,
                     STR_INIT("clock")},
    [ALARM_RECEIVER] = {STR_INIT("TocsinReceiverFailing"), STR_INIT("warning"), STR_INIT(""), false,
                        STR_INIT("receiver")},
    [ALARM_WEB_CONFIG] = {STR_INIT("TocsinWebConfigRejected"), STR_INIT("warning"),
                          STR_INIT(
                              "The new --web.config.file would disable authentication, so the "
                              "previous configuration and its users remain active. Keep at least "
                              "one user in the file, or restart the edge to apply the change.")},
    [ALARM_ALERTS_REJECTED] = {STR_INIT("TocsinAlertsRejected"), STR_INIT("warning"),
                               STR_INIT(
                                   "This edge is no longer rejecting alerts from any sender.")},
    [ALARM_EVENTS_REJECTED] = {STR_INIT("TocsinEventsRejected"), STR_INIT("warning"), STR_INIT("")},
    [ALARM_CERTIFICATE] = {STR_INIT("TocsinCertificateExpiring"), STR_INIT(""), STR_INIT("")},
};

bool edge_is_alarm_of(const struct edge *e, const struct federation_config *f,
                      const struct alert *a)
{
    struct str alertname = alert_label(a, STR("alertname")), node = alert_label(a, STR("node"));

    if (!str_eq(alert_label(a, STR("site")), f != NULL ? f->site : STR_EMPTY))
        return false;
    for (size_t i = 0; i < ALARM_KINDS; i++) {
        if (str_eq(alertname, alarm_kinds[i].alertname))
            return str_eq(node, alarm_kinds[i].of_site ? STR_EMPTY : edge_options(e)->node);
    }
    return false;
}

bool edge_is_alarm(const struct edge *e, const struct alert *a)
{
    return edge_is_alarm_of(e, edge_config(e)->federation, a);
}
