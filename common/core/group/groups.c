#include "common/core/group/groups_internal.h"

#include "common/base/hash.h"
#include "common/base/poison.h"

#include <assert.h>
#include <errno.h>

#define FLUSH_DEADLINE_MIN_MS (10 * MS_PER_S)

struct groups *groups_new(size_t groups_max)
{
    struct groups *g = xcalloc(1, sizeof(*g));

    g->max = groups_max;
    g->members = arena_new(0);
    heap_init(&g->timers);
    groups_order_init(g);
    TAILQ_INIT(&g->all);
    TAILQ_INIT(&g->dirty);
    return g;
}

void groups_set_late(struct groups *g, groups_late delay, void *arg)
{
    g->late_delay = delay;
    g->late_arg = arg;
}

static uint64_t id_hash(const struct group_id *id)
{
    return hash_mix(id->route_index, id->labels_fp);
}

static struct group *group_find(const struct groups *g, const struct group_id *id)
{
    uint64_t hash = id_hash(id);

    for (struct id_slot *s = NULL; (s = id_map_next(&g->by_id, hash, s)) != NULL;) {
        struct group *group = id_slot_pointer(s);

        if (group->id.route_index == id->route_index && group->id.labels_fp == id->labels_fp)
            return group;
    }
    return NULL;
}

void groups_add_to_map(struct groups *g, struct group *group)
{
    id_map_add(&g->by_id, id_hash(&group->id), (uintptr_t)group);
}

static struct group *group_new(struct groups *g, const struct route *r, struct labels labels,
                               struct str key, const struct group_id *id)
{
    size_t labels_bytes = labels_copy_bytes(labels);
    struct group *group;
    char *strings;

    group = xmalloc(sizeof(*group) + labels_bytes + key.n + 1);
    strings = (char *)(group + 1);
    strings[labels_bytes + key.n] = '\0';
    *group = (struct group){.id = *id,
                            .route = r,
                            .place = g->place_of[r->index],
                            .labels = labels_copy_to(strings, labels),
                            .key = {memcpy(strings + labels_bytes, key.p, key.n), key.n}};
    TAILQ_INIT(&group->alerts);
    TAILQ_INSERT_TAIL(&g->all, group, link);
    groups_add_to_map(g, group);
    group_order_add(g, group);
    g->n++;
    return group;
}

void groups_free_group(struct groups *g, struct group *group)
{
    assert(group->n == 0);
    id_map_drop(&g->by_id, id_hash(&group->id), (uintptr_t)group);
    TAILQ_REMOVE(&g->all, group, link);
    group_order_remove(g, group);
    heap_remove(&g->timers, &group->timer);
    group_forget(g, group);
    g->draining_n -= group->draining;
    free(group->flush.v);
    free(group->muted_by.v);
    free(group);
    g->n--;
}

/* ---- alert membership ---- */

static struct group_alert *member_find(const struct alert *a, const struct group *group)
{
    struct group_alert *m = a->groups;

    while (m != NULL && m->group != group)
        m = m->next;
    return m;
}

void groups_prefetch_of(const struct alert *a)
{
    if (a->groups != NULL)
        __builtin_prefetch(&a->groups->group->route);
    __builtin_prefetch(a->text->form);
    __builtin_prefetch((const char *)a->text->form + 64);
}

static struct group_alert *member_alloc(struct groups *g)
{
    struct group_alert *m = g->free_members;

    if (m == NULL)
        return arena_alloc_raw(g->members, sizeof(*m));
    UNPOISON(m, sizeof(*m));
    g->free_members = m->next;
    return m;
}

static void member_free(struct groups *g, struct group_alert *m)
{
    m->next = g->free_members;
    g->free_members = m;
    POISON(m, sizeof(*m));
}

static void member_add(struct groups *g, struct group *group, struct alert *a)
{
    struct group_alert *m, **tail = &a->groups;

    while (*tail != NULL && (*tail)->group->route->index < group->route->index)
        tail = &(*tail)->next;
    m = member_alloc(g);
    *m = (struct group_alert){.alert = a, .group = group};
    /* the sender is repeating a resolved alert, which needs no ledger verdict */
    if (!a->firing)
        m->verdict_bits = UINT32_MAX;
    else if (!g->started)
        m->verdict_bits = GROUP_ALERT_FROM_STORE;
    m->next = *tail;
    *tail = m;
    TAILQ_INSERT_TAIL(&group->alerts, m, link);
    group->n++;
}

static void count_member(struct group_alert *m, uint8_t state)
{
    if (m->counted != 0)
        m->group->states[m->counted]--;
    if (state != 0)
        m->group->states[state]++;
    m->counted = state;
}

/* Updates the alert's contribution to the counts of each of its groups and to the totals. In the
 * totals, the alert is suppressed if it is muted in any group, and unprocessed if no group has
 * flushed it. */
static void count_alert(struct groups *g, struct alert *a)
{
    uint8_t state = 0;

    for (struct group_alert *m = a->groups; m != NULL; m = m->next) {
        count_member(m, a->firing ? (uint8_t)(m->mark + 1) : 0);
        state = (uint8_t)max_i64(state, m->counted);
    }
    if (a->counted != 0)
        g->states[a->counted]--;
    if (state != 0)
        g->states[state]++;
    a->counted = state;
}

void groups_alert_remove(struct groups *g, struct group_alert *m)
{
    struct group *group = m->group;
    struct group_alert **p = &m->alert->groups;

    while (*p != m)
        p = &(*p)->next;
    *p = m->next;
    count_member(m, 0);
    m->alert->grouped = false;
    count_alert(g, m->alert);
    TAILQ_REMOVE(&group->alerts, m, link);
    group->n--;
    for (size_t i = 0; group->flushing && i < group->flush.n; i++) {
        if (group->flush.v[i].group_alert == m)
            group->flush.v[i].group_alert = NULL;
    }
    member_free(g, m);
}

void groups_drop(struct groups *g, struct group *group)
{
    struct group_alert *m;

    group->flushing = false;
    while ((m = TAILQ_FIRST(&group->alerts)) != NULL)
        groups_alert_remove(g, m);
    groups_free_group(g, group);
}

void groups_free(struct groups *g)
{
    struct group *group, *next;

    if (g == NULL)
        return;
    TAILQ_FOREACH_SAFE (group, &g->all, link, next)
        groups_drop(g, group);
    arena_free(g->members);
    id_map_clear(&g->by_id);
    heap_clear(&g->timers);
    groups_rows_clear(g);
    free(g->places);
    free(g->place_of);
    free(g->owner_of);
    free(g);
}

/* ---- inserting alerts ---- */

static void arm(struct groups *g, struct group *group, int64_t delay_ms, struct now now)
{
    group->delay_ms = delay_ms;
    heap_set(&g->timers, &group->timer, now.mono_ms + delay_ms);
}

/* Returns the alert's group for one route, and creates it if necessary. Returns NULL if there are
 * too many groups. */
static struct group *group_for(struct groups *g, const struct route *r, const struct alert *a,
                               struct labels labels, bool is_new_alert, struct now now,
                               struct arena *scratch)
{
    struct labels route_labels = route_group_labels(r, labels, scratch);
    struct group_id id = {.route_index = r->index, .labels_fp = labels_fingerprint(route_labels)};
    struct group *group = group_find(g, &id);
    struct buf key CLEARED = BUF_EMPTY;
    struct group_timer timer;
    int64_t delay_ms = r->group_wait_ms;

    if (group != NULL)
        return group;
    if (g->n >= g->max) {
        g->rejected++;
        return NULL;
    }
    buf_reserve(&key, 256);
    route_add_group_key(&key, r, route_labels);
    group = group_new(g, r, route_labels, buf_str(&key), &id);
    group->resumed = !g->started; /* a group created at startup without a row has lost that row */
    if (groups_take_timer(g, group, &timer)) {
        group->stored = true;
        group->refused_by = timer.refused_by;
        group->resumed = timer.due_wall_ms <= now.wall_ms;
        if (timer.route_hash == groups_route_hash(r)) {
            group->delay_ms = timer.delay_ms;
            heap_set(&g->timers, &group->timer,
                     now.mono_ms + clamp_i64(timer.due_wall_ms - now.wall_ms, 0, timer.delay_ms));
            return group;
        }
    }
    /* The alert has been firing for longer than group_wait, so related alerts have already had time
     * to arrive. */
    if (a->starts_wall_ms + r->group_wait_ms < now.wall_ms)
        delay_ms =
            is_new_alert && g->late_delay != NULL ? g->late_delay(group, now, g->late_arg) : 0;
    arm(g, group, delay_ms, now);
    group_touch(g, group);
    return group;
}

int groups_insert_all(struct groups *g, struct route_list routes, struct alert *a,
                      struct labels labels, struct group_wanted wanted, struct now now,
                      struct arena *scratch)
{
    bool in_all_groups = true;
    int result = 0;

    for (size_t i = 0; i < routes.n; i++) {
        const struct route *r = g->owner_of[routes.v[i]->index];
        struct group *group;

        if (wanted.ask != NULL && !wanted.ask(a, r, labels, wanted.arg)) {
            in_all_groups = false;
            continue;
        }
        group = group_for(g, r, a, labels, wanted.ask == NULL, now, scratch);
        if (group == NULL)
            result = -ENOSPC;
        else if (member_find(a, group) == NULL)
            member_add(g, group, a);
    }
    a->grouped = result == 0 && in_all_groups;
    count_alert(g, a);
    return result;
}

int groups_insert(struct groups *g, const struct route *root, struct alert *a, struct now now,
                  struct arena *scratch)
{
    struct labels labels;

    for (struct group_alert *m = a->groups, *next; g->draining_n > 0 && a->firing && m != NULL;
         m = next) {
        next = m->next;
        if (m->group->draining)
            groups_alert_remove(g, m);
    }
    if (a->grouped) { /* an alert's labels never change, so it still matches the same routes */
        if (a->firing != (a->counted != 0))
            count_alert(g, a);
        return 0;
    }
    if (g->root != root)
        groups_set_tree(g, root);
    labels = alert_labels(a, scratch);
    return groups_insert_all(g, route_match(root, labels, scratch), a, labels,
                             (struct group_wanted){0}, now, scratch);
}

int groups_drain(struct groups *g, const struct route *r, struct str key, struct labels labels,
                 struct alert *a, struct now now)
{
    struct group_id id = {.route_index = r->index, .labels_fp = xxh64(key.p, key.n, 0)};
    struct group *group = group_find(g, &id);

    if (group == NULL) {
        if (g->n >= g->max) {
            g->rejected++;
            return -ENOSPC;
        }
        group = group_new(g, r, labels, key, &id);
        group->draining = true;
        g->draining_n++;
        arm(g, group, 0, now);
    }
    if (member_find(a, group) == NULL)
        member_add(g, group, a);
    return 0;
}

/* ---- flushing ---- */

struct sorted {
    struct labels labels;
    struct flush_item item;
};

static int compare(const void *x, const void *y)
{
    const struct sorted *a = x, *b = y;
    int c = labels_cmp_alert(a->labels, b->labels);

    if (c != 0)
        return c;
    return a->item.group_alert->alert->fp < b->item.group_alert->alert->fp ? -1 : 1;
}

static void begin_flush(struct group *group, struct now at, struct now now, struct arena *scratch)
{
    struct sorted *v = ARENA_ARRAY(scratch, struct sorted, group->n);
    struct flush *f = &group->flush;
    struct group_alert *m;
    size_t n = 0;

    TAILQ_FOREACH (m, &group->alerts, link) {
        v[n].labels = alert_labels(m->alert, scratch);
        v[n++].item = (struct flush_item){.group_alert = m,
                                          .version = m->alert->version,
                                          .since_mono_ms = m->alert->changed_state_mono_ms,
                                          .resolved = !m->alert->firing};
    }
    if (n > 1)
        qsort(v, n, sizeof(*v), compare);
    *f = (struct flush){.group = group,
                        .at = at,
                        .deadline_mono_ms = now.mono_ms + max_i64(group->route->group_interval_ms,
                                                                  FLUSH_DEADLINE_MIN_MS),
                        .resumed = group->resumed,
                        .v = xcalloc(n, sizeof(*f->v)),
                        .n = n};
    for (size_t i = 0; i < n; i++)
        f->v[i] = v[i].item;
    group->resumed = false;
    group->flushing = true;
}

struct flush *groups_next_due(struct groups *g, struct now now, struct arena *scratch)
{
    struct heap_node *first;

    while ((first = heap_first(&g->timers)) != NULL && first->at_ms <= now.mono_ms) {
        struct group *group = CONTAINER_OF(first, struct group, timer);

        if (group->flushing) {
            /* The previous flush is still active. When it finishes, the group becomes due once, no
             * matter how many intervals have passed. */
            heap_remove(&g->timers, &group->timer);
            group->due = true;
            group->due_at = now;
        } else if (group->n == 0) {
            groups_free_group(g, group);
        } else {
            /* Set the timer before notifying, because the interval is measured from flush to flush
             * and not from the receiver's response. */
            arm(g, group, group->route->group_interval_ms, now);
            begin_flush(group, group->due ? group->due_at : now, now, scratch);
            group->due = false;
            return &group->flush;
        }
    }
    return NULL;
}

int64_t groups_next_ms(const struct groups *g)
{
    return heap_next_ms(&g->timers);
}

void groups_flushed(struct groups *g, struct flush *f, bool success, struct now now)
{
    struct group *group = f->group;

    assert(group->flushing && f == &group->flush);
    group->flushing = false;
    /* Remove the alerts that were sent as resolved, unless they have changed since, in which case
     * the next flush reports them. After a failure, keep all alerts so that their resolved
     * notifications are not lost. */
    for (size_t i = 0; success && i < f->n; i++) {
        struct group_alert *m = f->v[i].group_alert;

        if (m != NULL && f->v[i].resolved && !f->v[i].resolved_pending &&
            m->alert->version == f->v[i].version)
            groups_alert_remove(g, m);
    }
    group->refused_by = success ? 0 : f->refused_by;
    group->resumed = f->resumed && f->skip_repeat;
    free(f->v);
    *f = (struct flush){0};
    if (group->n == 0) {
        groups_free_group(g, group);
        return;
    }
    if (group->due)
        arm(g, group, 0, now);
    group_touch(g, group);
}

void group_reschedule(struct groups *g, struct group *group, int64_t delay_ms, struct now now)
{
    group->due = false;
    arm(g, group, delay_ms, now);
    /* Delete the row because it has the old due time and is not rewritten during a flush. */
    group_drop_row(g, group);
    group_touch(g, group);
}

void group_flush_within(struct groups *g, struct group *group, int64_t delay_ms, struct now now)
{
    if (!group->flushing && group->timer.at_ms > now.mono_ms + delay_ms)
        group_reschedule(g, group, delay_ms, now);
}

void groups_retry_failed(struct groups *g, groups_settings settings, void *arg, struct now now)
{
    for (struct group *group = TAILQ_FIRST(&g->all); group != NULL;
         group = TAILQ_NEXT(group, link)) {
        if (!group->flushing && group->refused_by != 0 && group->refused_by != settings(group, arg))
            group_reschedule(g, group, 0, now);
    }
}

void groups_mark(struct groups *g, const struct flush *f)
{
    for (size_t i = 0; i < f->n; i++) {
        struct group_alert *m = f->v[i].group_alert;

        m->mark = f->v[i].muted ? GROUP_ALERT_SUPPRESSED : GROUP_ALERT_ACTIVE;
        if (f->v[i].muted)
            m->verdict_bits |= GROUP_ALERT_WAS_MUTED;
        count_alert(g, m->alert);
    }
}

static struct group_alert_states states_of(const size_t counted[COUNTED_STATES])
{
    return (struct group_alert_states){.active = counted[GROUP_ALERT_ACTIVE + 1],
                                       .suppressed = counted[GROUP_ALERT_SUPPRESSED + 1],
                                       .unprocessed = counted[GROUP_ALERT_UNPROCESSED + 1]};
}

struct group_alert_states groups_alert_states(const struct groups *g)
{
    return states_of(g->states);
}

struct group_alert_states group_alert_states(const struct group *group)
{
    return states_of(group->states);
}

void group_set_muted_by(struct group *g, const struct str *names, size_t n)
{
    size_t bytes = n * sizeof(struct str);
    char *text;

    free(g->muted_by.v);
    g->muted_by = (struct str_list){0};
    if (n == 0)
        return;
    for (size_t i = 0; i < n; i++)
        bytes += names[i].n;
    g->muted_by = (struct str_list){.v = xmalloc(bytes), .n = n};
    text = (char *)(g->muted_by.v + n);
    for (size_t i = 0; i < n; i++) {
        memcpy(text, names[i].p, names[i].n);
        g->muted_by.v[i] = (struct str){.p = text, .n = names[i].n};
        text += names[i].n;
    }
}

struct str_list group_muted_by(const struct group *g)
{
    return g->muted_by;
}

void group_prefetch(const struct group *group)
{
    __builtin_prefetch(&group->serial);
    __builtin_prefetch(&group->labels);
}

const struct route *group_route(const struct group *g)
{
    return g->route;
}

struct labels group_labels(const struct group *g)
{
    return g->labels;
}

struct str group_key(const struct group *g)
{
    return g->key;
}

bool group_is_resumed(const struct group *g)
{
    return g->flushing ? g->flush.resumed : g->resumed;
}

struct flush *group_flush(struct group *g)
{
    return g->flushing ? &g->flush : NULL;
}

size_t groups_count(const struct groups *g)
{
    return g->n;
}

uint64_t groups_rejected(const struct groups *g)
{
    return g->rejected;
}

uint64_t groups_digest(const struct groups *g)
{
    const struct group *group;
    uint64_t sum = 0;

    for (group = TAILQ_FIRST(&g->all); group != NULL; group = TAILQ_NEXT(group, link)) {
        uint64_t h = hash_mix(group->id.labels_fp, group->id.route_index);

        h = hash_mix(h, group->n);
        sum += hash_mix(h, (uint64_t)(heap_has(&group->timer) ? group->timer.at_ms : -1));
    }
    return sum;
}
