#include "edge/core/alerts/alarm_kinds.h"

#include "common/core/alerts/alert_table.h"
#include "common/core/monitoring/load_alarm.h"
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
    [ALARM_RELOAD] = {STR_INIT(LOAD_ALERTNAME), STR_INIT("warning"), STR_INIT(LOAD_ALARM_SUMMARY)},
    [ALARM_ALERTS_REJECTED] = {STR_INIT("TocsinAlertsRejected"), STR_INIT("warning"),
                               STR_INIT(
                                   "This edge is no longer rejecting alerts from any sender.")},
    [ALARM_EVENTS_REJECTED] = {STR_INIT("TocsinEventsRejected"), STR_INIT("warning"), STR_INIT("")},
    [ALARM_CERTIFICATE] = {STR_INIT("TocsinCertificateExpiring"), STR_INIT(""), STR_INIT("")},
    [ALARM_OTHER_SITES] = {STR_INIT("TocsinSitesShareCluster"), STR_INIT("warning"),
                           STR_INIT("The cluster has only edges of this site."), true},
};

/* Returns ALARM_KINDS for any other alert. */
static enum alarm_id alarm_of(const struct edge *e, const struct federation_config *f,
                              struct str alertname, struct str site, struct str node)
{
    if (!str_eq(site, f != NULL ? f->site : STR_EMPTY))
        return ALARM_KINDS;
    for (enum alarm_id id = 0; id < ALARM_KINDS; id++) {
        if (str_eq(alertname, alarm_kinds[id].alertname) &&
            str_eq(node, alarm_kinds[id].of_site ? STR_EMPTY : edge_options(e)->node))
            return id;
    }
    return ALARM_KINDS;
}

bool edge_is_alarm_of(const struct edge *e, const struct federation_config *f,
                      const struct alert *a)
{
    return alarm_of(e, f, alert_label(a, STR("alertname")), alert_label(a, STR("site")),
                    alert_label(a, STR("node"))) != ALARM_KINDS;
}

bool edge_is_alarm(const struct edge *e, const struct alert *a)
{
    return edge_is_alarm_of(e, edge_config(e)->federation, a);
}

static bool reaches_integration(const struct edge *e, struct labels labels)
{
    struct arena *scratch CLEARED_ARENA = arena_new(KIB(1));
    struct route_list routes = route_match(edge_config(e)->am->root, labels, scratch);

    for (size_t i = 0; i < routes.n; i++) {
        if (routes.v[i]->receiver->n > 0)
            return true;
    }
    return false;
}

bool edge_keeps_alarm(const struct edge *e, struct labels labels)
{
    enum alarm_id id = alarm_of(e, edge_config(e)->federation, labels_get(labels, STR("alertname")),
                                labels_get(labels, STR("site")), labels_get(labels, STR("node")));

    if (id == ALARM_KINDS)
        return false;
    /* The global tier has its own alarms for a site or an edge that it cannot reach. */
    return id == ALARM_UPLINK_DOWN || !str_eq_c(labels_get(labels, STR("severity")), "critical") ||
           reaches_integration(e, labels);
}
