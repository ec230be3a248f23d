#include "edge/core/dry_run_groups.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/id_map.h"
#include "common/core/group/group_flush_count.h"
#include "common/core/group/group_skip.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/node/node.h"

struct dry_run_groups {
    const struct edge *edge;
    struct dry_run_observer observer;
    struct groups *groups;
    /* Has a struct last_notification for each group and integration with firing alerts. */
    struct id_map log;
};

struct last_notification {
    struct nflog_entry entry;
    uint64_t fps[];
};

/* The sorted fingerprints of the alerts that a flush does not mute. */
struct unmuted_alerts {
    uint64_t *firing, *resolved;
    size_t firing_n, resolved_n;
    bool group_fires; /* Includes the muted alerts. */
};

struct dry_run_groups *dry_run_groups_new(const struct edge *e, struct dry_run_observer observer,
                                          struct now now)
{
    struct dry_run_groups *d = xmalloc(sizeof(*d));

    *d = (struct dry_run_groups){.edge = e, .observer = observer, .groups = groups_new(SIZE_MAX)};
    groups_retarget(d->groups, edge_config(e)->am->root, now, NULL, NULL);
    return d;
}

void dry_run_groups_free(struct dry_run_groups *d)
{
    for (size_t i = 0; i < d->log.cap; i++)
        free(id_slot_pointer(&d->log.v[i]));
    id_map_clear(&d->log);
    groups_free(d->groups);
    free(d);
}

/* ---- alerts ---- */

static bool is_wanted(const struct alert *a, const struct route *r, struct labels labels, void *arg)
{
    const struct dry_run_observer *o = arg;

    (void)a, (void)labels;
    for (size_t i = 0; i < r->receiver->n; i++) {
        if (o->wants(r->receiver, i, o->arg))
            return true;
    }
    return false;
}

void dry_run_groups_update(struct dry_run_groups *d, uint64_t fp, struct now now,
                           struct arena *scratch)
{
    struct alert *a = alerts_find(edge_alerts(d->edge), fp);
    const struct group_wanted wanted = {is_wanted, &d->observer};

    /* The edge applies time intervals only to alerts that are in the groups of all their routes. */
    if (a->firing)
        a->grouped =
            groups_regroup(d->groups, edge_config(d->edge)->am->root, a, wanted, now, scratch) == 0;
    for (const struct group_alert *m = a->groups; m != NULL; m = m->next)
        group_resume_flushes(d->groups, m->group, now);
}

/* ---- flushes ---- */

static int compare_fps(const void *a, const void *b)
{
    return COMPARE(*(const uint64_t *)a, *(const uint64_t *)b);
}

/* edge_mute_flush would also notify sooner after a suppression than Alertmanager does. */
static struct unmuted_alerts mute(const struct edge *e, struct flush *f, struct arena *a)
{
    bool route_is_muted = interval_mutes(&group_route(f->group)->intervals, f->at.wall_ms,
                                         edge_options(e)->zones, NULL, NULL);
    struct unmuted_alerts left = {.firing = ARENA_ARRAY(a, uint64_t, f->n),
                                  .resolved = ARENA_ARRAY(a, uint64_t, f->n)};

    for (struct flush_item *item = f->v; item < f->v + f->n; item++) {
        const struct alert *alert = item->group_alert->alert;
        struct inhibit_result source;

        left.group_fires |= !item->resolved;
        item->muted =
            route_is_muted || inhibit_decide(edge_inhibit(e), alert_labels(alert, a), &source);
        if (item->muted)
            continue;
        if (item->resolved)
            left.resolved[left.resolved_n++] = alert->fp;
        else
            left.firing[left.firing_n++] = alert->fp;
    }
    qsort(left.firing, left.firing_n, sizeof(uint64_t), compare_fps);
    qsort(left.resolved, left.resolved_n, sizeof(uint64_t), compare_fps);
    return left;
}

/* Returns NULL if no alert is firing, because such an entry would affect no later notification. */
static const struct nflog_entry *replace_entry(struct id_map *log, uint64_t key,
                                               const struct unmuted_alerts *sent, struct now now)
{
    struct id_slot *old = id_map_next(log, key, NULL);
    struct last_notification *last;

    if (old != NULL) {
        free(id_slot_pointer(old));
        id_map_remove(log, old);
    }
    if (sent->firing_n == 0)
        return NULL;
    last = xmalloc(sizeof(*last) + (sent->firing_n + sent->resolved_n) * sizeof(uint64_t));
    last->entry = (struct nflog_entry){
        .at_mono_ms = now.mono_ms,
        .firing = memcpy(last->fps, sent->firing, sent->firing_n * sizeof(uint64_t)),
        .firing_n = sent->firing_n,
        .resolved =
            memcpy(last->fps + sent->firing_n, sent->resolved, sent->resolved_n * sizeof(uint64_t)),
        .resolved_n = sent->resolved_n};
    id_map_add(log, key, (uintptr_t)last);
    return &last->entry;
}

static bool lists_all_firing(const struct nflog_entry *entry, const struct flush *f)
{
    for (size_t i = 0; i < f->n; i++) {
        if (!f->v[i].resolved && !nflog_names_firing(entry, f->v[i].group_alert->alert->fp))
            return false;
    }
    return true;
}

/* Returns until when the integration needs no notification, unless one of the alerts changes. */
static int64_t notify(struct dry_run_groups *d, const struct flush *f, size_t integration,
                      const struct unmuted_alerts *alerts)
{
    const struct route *route = group_route(f->group);
    /* Alertmanager also repeats a notification when its log entry expires. */
    int64_t repeat_ms = min_i64(route->repeat_interval_ms, edge_options(d->edge)->retention_ms);
    uint64_t key =
        hash_mix(hash_mix(str_hash(group_key(f->group)), route->receiver->index), integration);
    const struct id_slot *slot = id_map_next(&d->log, key, NULL);
    const struct nflog_entry *entry = slot != NULL ? id_slot_pointer(slot) : NULL;
    struct dry_run_flush result = {.flush = f, .to = &route->receiver->v[integration]};

    if (alerts->firing_n + alerts->resolved_n > 0)
        result.reason =
            nflog_decide(entry, alerts->firing, alerts->firing_n, alerts->resolved,
                         alerts->resolved_n, result.to->send_resolved, repeat_ms, f->at);
    result.closes = result.reason == NOTIFY_ALL_RESOLVED || (entry != NULL && !alerts->group_fires);
    d->observer.on_flush(&result, d->observer.arg);
    if (result.reason != NOTIFY_NONE)
        entry = replace_entry(&d->log, key, alerts, f->at);
    return entry != NULL && lists_all_firing(entry, f) ? entry->at_mono_ms + repeat_ms
                                                       : f->at.mono_ms;
}

void dry_run_groups_flush(struct dry_run_groups *d, struct now now, struct arena *scratch)
{
    struct flush *f;

    while ((f = groups_next_due(d->groups, now, scratch)) != NULL) {
        const struct receiver *r = group_route(f->group)->receiver;
        struct unmuted_alerts alerts = mute(d->edge, f, scratch);
        int64_t idle_until_ms = TIME_NEVER;

        group_count_flush(f->group);
        for (size_t i = 0; i < r->n; i++) {
            if (d->observer.wants(r, i, d->observer.arg))
                idle_until_ms = min_i64(idle_until_ms, notify(d, f, i, &alerts));
        }
        group_skip_flushes(d->groups, f->group, idle_until_ms, now);
        groups_flushed(d->groups, f, true, now);
        arena_reset(scratch);
    }
}

int64_t dry_run_groups_next_ms(const struct dry_run_groups *d)
{
    return groups_next_ms(d->groups);
}
