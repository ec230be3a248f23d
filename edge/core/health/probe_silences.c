#include "edge/core/health/probe_silences.h"

#include "common/core/monitoring/findings.h"
#include "common/core/monitoring/heartbeat_monitors_load.h"
#include "common/core/monitoring/silence_reach.h"
#include "common/core/mute/global_silence_copy.h"
#include "edge/core/alerts/forward_selection.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/health/heartbeat_monitors.h"
#include "edge/core/node/node.h"

struct labels probe_labels(const struct edge *e, struct arena *a)
{
    return forward_probe_labels(edge_config(e)->federation, a);
}

struct str probe_expire_command(const struct edge *e, const struct silence *s, struct arena *a)
{
    return arena_fmt(a, "tocsinctl silence expire %s --alertmanager.url=%s",
                     findings_shell_word(a, s->id),
                     findings_shell_word(a, edge_options(e)->external_url));
}

/* Returns the labels that all pages are assumed to have. With forward.receivers, the probe's other
 * labels select only one of the routes, such as that of one team. */
static struct labels common_labels(const struct edge *e, struct labels probe, struct arena *a)
{
    if (edge_config(e)->federation->forward_receivers.n > 0)
        probe =
            labels_with(a, (struct labels){0}, STR("severity"), labels_get(probe, STR("severity")));
    return labels_of_any_alert(probe, a);
}

struct str probe_silence_warning(const struct edge *e, const struct silence *s, struct arena *a)
{
    struct labels common;

    if (!edge_is_federated(e))
        return STR_EMPTY;
    common = common_labels(e, probe_labels(e, a), a);
    if (silence_matches(s, common))
        return STR("this silence probably stops all pages from this site");
    if (silence_outlasts(s, LONG_SILENCE_MS) && silence_may_match(s, common))
        return STR(LONG_SILENCE_WARNING);
    return STR_EMPTY;
}

/* A heartbeat such as Watchdog has the external labels of its Prometheus server, which all other
 * alerts from that server have too. Returns those labels together with the probe's. */
static struct labels sender_labels(const struct edge *e, const struct monitor_rule *r,
                                   struct labels probe, struct arena *a)
{
    struct labels l = edge_monitor_last_labels(e, r->name, a);

    LABELS_EACH (&probe, it)
        l = labels_with(a, l, it->name, it->value);
    return l;
}

static void add_finding(const struct edge *e, const struct silence *s, const char *place,
                        const char *muted, struct now now, struct findings *f)
{
    findings_add(f, CHECK_SILENCES, CHECK_WARNING,
                 arena_fmt(f->arena, "Unless the silence is intended, run: %s",
                           probe_expire_command(e, s, f->arena).p)
                     .p,
                 "A silence %s mutes %s %s.", place, muted, silence_description(s, now, f->arena));
}

void probe_check_silences(const struct edge *e, const char *node, struct labels probe,
                          struct now now, struct findings *f)
{
    const struct monitor_rules *rules = &edge_config(e)->watch.heartbeats;
    const char *site =
        arena_fmt(f->arena, "at site " STR_FMT, STR_ARG(edge_config(e)->federation->site)).p;
    struct labels any = common_labels(e, probe, f->arena);
    struct labels *senders = ARENA_ARRAY(f->arena, struct labels, rules->n);
    const struct silence *const *v = NULL;
    size_t n = silence_set_query(edge_silence_set(e),
                                 &(struct silence_query){.states = BIT(SILENCE_ACTIVE)}, now,
                                 f->arena, &v);

    for (size_t k = 0; k < rules->n; k++)
        senders[k] = sender_labels(e, &rules->v[k], any, f->arena);
    for (size_t i = 0; i < n; i++) {
        const struct silence *s = v[i];
        size_t k = 0;

        if (silence_is_copy_id(s->id) || !silence_may_match(s, any))
            continue;
        if (silence_matches(s, any)) {
            add_finding(e, s, arena_fmt(f->arena, "on %s", node).p, "probably all critical alerts",
                        now, f);
            continue;
        }
        if (!silence_outlasts(s, MAINTENANCE_WINDOW_MS))
            continue;
        while (k < rules->n && !silence_matches(s, senders[k]))
            k++;
        if (k < rules->n)
            add_finding(e, s, site,
                        arena_fmt(f->arena, "all critical alerts from the sender of " STR_FMT,
                                  STR_ARG(rules->v[k].name))
                            .p,
                        now, f);
        else if (silence_outlasts(s, LONG_SILENCE_MS))
            add_finding(e, s, site, "critical alerts of every name", now, f);
    }
}
