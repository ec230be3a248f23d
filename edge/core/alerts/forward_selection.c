#include "edge/core/alerts/forward_selection.h"

#include "common/base/text/search.h"
#include "edge/core/alerts/alarm_kinds.h"

static bool is_alarm_name(struct str name)
{
    for (size_t i = 0; i < ALARM_KINDS; i++) {
        if (str_eq(name, alarm_kinds[i].alertname))
            return true;
    }
    return STR_IS_ONE_OF(name, MONITOR_ALERTNAME, RECEIVER_MISSING_ALERTNAME,
                         "TocsinTriggerRejected");
}

static bool is_raised_by_edge(const struct federation_config *f, struct labels labels)
{
    return is_alarm_name(labels_get(labels, STR("alertname"))) ||
           (labels_get(labels, STR("dedup_key")).n > 0 &&
            sender_find(&f->watch.senders, labels_get(labels, STR("sender"))) != NULL);
}

bool forward_uses_route(const struct federation_config *f, const struct route *r)
{
    return f->forward_receivers.is_named != NULL &&
           f->forward_receivers.is_named[r->receiver->index];
}

struct route_list forward_routes(const struct federation_config *f, const struct route *root,
                                 struct labels labels, struct arena *a)
{
    struct route_list all;
    const struct route **v;
    size_t n = 0;

    if (f == NULL || f->forward_receivers.n == 0 || is_raised_by_edge(f, labels))
        return (struct route_list){0};
    all = route_match(root, labels, a);
    v = ARENA_ARRAY(a, const struct route *, all.n);
    for (size_t i = 0; i < all.n; i++) {
        if (forward_uses_route(f, all.v[i]))
            v[n++] = all.v[i];
    }
    return (struct route_list){.v = v, .n = n};
}

/* The default matchers also cover the alerts of tocsin's bundled Prometheus rules. */
static bool matchers_apply(const struct federation_config *f, struct labels labels)
{
    return f->forward_receivers.n == 0 || f->has_forward_matchers ||
           str_starts(labels_get(labels, STR("alertname")), STR(ROUTE_ALARM_PREFIX)) ||
           is_raised_by_edge(f, labels);
}

static bool is_routed(const struct federation_config *f, const struct route *root,
                      struct labels labels)
{
    struct arena *scratch CLEARED_ARENA = arena_new(KIB(1));

    return forward_routes(f, root, labels, scratch).n > 0;
}

static bool covers_missing_receiver(const struct federation_config *f, struct labels labels)
{
    struct str severity = labels_get(labels, STR("severity"));
    bool is_typical =
        severity.n > 0 && str_eq(severity, labels_get(f->probe_labels, STR("severity")));

    if (is_raised_by_edge(f, labels))
        return str_eq_c(labels_get(labels, STR("alertname")), RECEIVER_MISSING_ALERTNAME);
    return f->forward_receivers.is_incomplete && (is_typical || str_eq_c(severity, "critical"));
}

bool forward_selects(const struct federation_config *f, const struct route *root,
                     struct labels labels)
{
    if (f->missing.n > 0 && covers_missing_receiver(f, labels))
        return true;
    return (matchers_match(&f->forward, labels) && matchers_apply(f, labels)) ||
           (f->forward_receivers.n > 0 && is_routed(f, root, labels));
}

struct labels forward_probe_labels(const struct federation_config *f, struct arena *a)
{
    struct labels l = labels_with(a, (struct labels){0}, STR("severity"), STR("critical"));

    /* With its usual name, the probe would count as an alarm, which ignores the routes. */
    l = labels_with(a, l, STR("alertname"),
                    str_from(f->forward_receivers.n > 0 ? "Probe" : "TocsinProbe"));
    LABELS_EACH (&f->probe_labels, it)
        l = labels_with(a, l, it->name, it->value);
    return l;
}
