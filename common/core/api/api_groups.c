/* Implements GET /api/v2/alerts/groups, which is streamed in slices. Groups are sorted by label set
 * and receiver, and their alerts by job, instance and label set. Each slice resumes inside or after
 * the group where the previous slice stopped. A group's alerts are selected and sorted when the
 * listing reaches the group. */
#include "common/base/arrays.h"
#include "common/core/api/api_list_common.h"

#include <stdlib.h>

struct sorted {
    struct str job, instance;
    const struct alert *alert;
    /* for unpacking `labels`, which is only needed if job and instance are equal */
    struct arena *arena;
    struct labels labels;
};

static struct labels labels_of(struct sorted *s)
{
    if (s->labels.n == 0)
        s->labels = alert_labels(s->alert, s->arena);
    return s->labels;
}

static int compare(const void *x, const void *y)
{
    struct sorted *a = *(struct sorted *const *)x, *b = *(struct sorted *const *)y;
    int c = labels_cmp_empty_last(a->job, b->job);

    if (c == 0)
        c = labels_cmp_empty_last(a->instance, b->instance);
    if (c == 0)
        c = labels_cmp(labels_of(a), labels_of(b));
    return c != 0 ? c : a->alert->fp < b->alert->fp ? -1 : 1;
}

/* Returns true if a time interval mutes the group at the time of the request, regardless of the
 * group's last flush. The names are allocated in the scratch arena. ret_names may be NULL. */
static bool is_muted(const struct api_v2 *api, const struct group *group, struct now now,
                     struct str_list *ret_names)
{
    return interval_mutes(&group_route(group)->intervals, now.wall_ms, api->interval_zones,
                          api->scratch, ret_names);
}

/* Applies the filters that depend only on the group, so that its alerts need not be examined if it
 * fails them. */
static bool group_may_pass(const struct api_v2 *api, const struct api_filter *f,
                           const struct group *group, struct now now)
{
    struct labels labels = group_labels(group);

    if (!api_filter_group_receiver(f, group) || (!f->muted && is_muted(api, group, now, NULL)))
        return false;
    for (size_t i = 0; i < f->labels.n; i++) {
        struct matchers one = {.v = &f->labels.v[i], .n = 1};

        if (labels_get(labels, f->labels.v[i].name).n > 0 && !api_filter_labels(&one, labels))
            return false;
    }
    return true;
}

static bool passes(const struct api_v2 *api, const struct api_filter *f, const struct alert *a,
                   struct now now, size_t *cost)
{
    struct alert_status status;

    *cost += 2;
    arena_reset(api->scratch);
    if (!api_filter_alert(f, a, api->scratch))
        return false;
    if (f->active && f->silenced && f->inhibited)
        return true;
    *cost += API_COST_STATUS;
    api->status(api->arg, a, now, api->scratch, &status);
    return api_filter_status(f, &status);
}

/* Stores the group's alerts that pass the filters in l->fps, in sorted order. Returns true if there
 * is at least one. */
static bool select_alerts(const struct api_v2 *api, struct api_listing *l,
                          const struct group *group, struct now now, size_t *cost)
{
    struct sorted *all, **v;
    size_t n = 0;

    arena_reset(l->group_arena);
    all = ARENA_ARRAY(l->group_arena, struct sorted, group_size(group));
    v = l->chosen = ARENA_ARRAY(l->group_arena, struct sorted *, group_size(group));
    for (const struct group_alert *m = group_alerts(group); m != NULL; m = TAILQ_NEXT(m, link)) {
        alert_prefetch(m->alert);
        if (passes(api, &l->filter, m->alert, now, cost))
            all[n++] = (struct sorted){.alert = m->alert, .arena = l->group_arena};
    }
    for (size_t i = 0; i < n; i++) {
        all[i].job = n > 1 ? alert_label(all[i].alert, STR("job")) : STR_EMPTY;
        all[i].instance = n > 1 ? alert_label(all[i].alert, STR("instance")) : STR_EMPTY;
        v[i] = &all[i];
    }
    if (n > 1)
        qsort((void *)v, n, sizeof(struct sorted *), compare);
    l->fps = xrealloc(l->fps, n + 1, sizeof(*l->fps));
    for (size_t i = 0; i < n; i++)
        l->fps[i] = v[i]->alert->fp;
    l->fps_n = n;
    l->fps_at = 0;
    return n > 0;
}

/* Returns the sorted receiver names of the alert's groups that pass the receiver filters. */
static size_t receivers_of(const struct api_filter *f, const struct alert *a, struct arena *arena,
                           struct str **ret)
{
    size_t n = 0, k = 0;

    for (const struct group_alert *m = a->groups; m != NULL; m = m->next)
        n++;
    *ret = ARENA_ARRAY(arena, struct str, n);
    for (const struct group_alert *m = a->groups; m != NULL; m = m->next) {
        if (api_filter_group_receiver(f, m->group))
            (*ret)[k++] = group_route(m->group)->receiver->name;
    }
    if (k > 1)
        qsort(*ret, k, sizeof(**ret), order_by_str);
    return k;
}

static void add_alert(const struct api_v2 *api, struct api_listing *l, const struct alert *a,
                      const struct group *group, struct now now, struct buf *b)
{
    struct str_list muted_by = {0};
    struct arena *scratch = api->scratch;
    struct alert_status status;
    struct str *receivers;
    size_t n = receivers_of(&l->filter, a, scratch, &receivers);

    api->status(api->arg, a, now, scratch, &status);
    if (!is_muted(api, group, now, &muted_by))
        muted_by.n = 0;
    status.muted_by = muted_by.v;
    status.muted_by_n = muted_by.n;
    status.suppressed = status.suppressed || muted_by.n > 0;
    if (l->element_comma)
        buf_add_char(b, ',');
    l->element_comma = true;
    api_add_alert(b, a, &status, receivers, n, scratch);
    arena_reset(scratch);
}

/* Writes the current group's alerts until the slice is full. Returns true if the group is
 * complete. */
static bool fill_group(const struct api_v2 *api, struct api_listing *l, const struct group *group,
                       struct now now, struct buf *b, size_t *cost)
{
    while (l->fps_at < l->fps_n && b->n < API_SLICE_BYTES && *cost < API_SLICE_COST_MAX) {
        const struct alert *a = l->chosen != NULL ? l->chosen[l->fps_at]->alert
                                                  : alerts_find(api->alerts, l->fps[l->fps_at]);

        l->fps_at++;
        if (a == NULL || !a->firing || group == NULL)
            continue; /* the alert has resolved since the listing reached this group */
        add_alert(api, l, a, group, now, b);
        *cost += API_COST_STATUS;
    }
    return l->fps_at == l->fps_n;
}

/* Writes the rest of the group's JSON object. `group` is NULL if it was deleted after the previous
 * slice. */
static void close_group(const struct api_v2 *api, struct api_listing *l, const struct group *group,
                        struct now now, struct buf *b, size_t *cost)
{
    buf_add_str(b, STR("],\"labels\":"));
    api_add_labels(b, group != NULL ? group_labels(group) : l->place.labels);
    buf_add_str(b, STR(",\"receiver\":{\"name\":"));
    json_quote(b, group != NULL ? group_route(group)->receiver->name : l->place.receiver);
    buf_add_str(b, STR("},\"routeLabels\":"));
    if (group != NULL)
        api_add_route_labels(api, b, group, api->scratch, now, cost);
    else
        buf_add_str(b, STR("{}"));
    buf_add_char(b, '}');
}

/* Restricts the listing to the groups of the candidate alerts, if the label index yields few enough
 * candidates. */
static void prepare(struct api_v2 *api, struct api_listing *l)
{
    size_t fps_n, n = 0, cap = 0;
    uint64_t *fps = api_candidates(api, &l->filter, &fps_n);
    struct alert *a;

    l->place_arena = arena_new(512);
    l->group_arena = arena_new(0);
    if (fps == NULL)
        return;
    for (size_t i = 0; i < fps_n; i++) {
        a = alerts_find(api->alerts, fps[i]);
        for (const struct group_alert *m = a != NULL ? a->groups : NULL; m != NULL; m = m->next) {
            if (n == cap)
                l->serials = xrealloc(l->serials, cap = 2 * cap + 16, sizeof(*l->serials));
            l->serials[n++] = group_serial(m->group);
        }
    }
    /* an empty list selects no group, whereas NULL selects all */
    if (n == 0)
        l->serials = xcalloc(1, sizeof(*l->serials));
    l->serials_n = api_sort_unique(l->serials, n);
    free(fps);
}

static bool is_wanted(const struct api_listing *l, const struct group *group)
{
    uint64_t serial = group_serial(group);

    return l->serials == NULL ||
           bsearch(&serial, l->serials, l->serials_n, sizeof(*l->serials), order_by_u64) != NULL;
}

/* Starts writing the group, if any of its alerts pass the filters. */
static void begin_group(const struct api_v2 *api, struct api_listing *l, const struct group *group,
                        struct now now, struct buf *b, size_t *cost)
{
    *cost += 2;
    if (!is_wanted(l, group))
        return;
    *cost += 3;
    l->inside =
        group_may_pass(api, &l->filter, group, now) && select_alerts(api, l, group, now, cost);
    if (!l->inside)
        return;
    buf_add_str(b, l->comma ? STR(",{\"alerts\":[") : STR("{\"alerts\":["));
    l->comma = true;
    l->element_comma = false;
}

/* Prefetches a group's first alerts. Most groups are small, and each of their alerts would cause a
 * cache miss. */
static void prefetch_first_alerts(const struct group *group)
{
    const struct group_alert *m = group != NULL ? group_alerts(group) : NULL;

    for (int i = 0; i < 4 && m != NULL; i++, m = TAILQ_NEXT(m, link)) {
        __builtin_prefetch(m->alert);
        __builtin_prefetch(&m->alert->text);
    }
}

/* Writes one slice. The position is looked up only once per slice because groups do not change
 * within a slice. */
static bool fill(struct api_v2 *api, struct api_listing *l, struct now now, struct buf *b)
{
    const struct group *group = l->inside ? groups_at(api->groups, &l->place) : NULL;
    const struct group *next = groups_after(api->groups, l->placed ? &l->place : NULL);
    size_t cost = 0;

    while (b->n < API_SLICE_BYTES && cost < API_SLICE_COST_MAX) {
        if (!l->inside && next == NULL)
            return true;
        if (!l->inside) {
            group = next;
            next = group_next(group);
            if (next != NULL)
                group_prefetch(next);
            begin_group(api, l, group, now, b, &cost);
            prefetch_first_alerts(next);
        } else if (fill_group(api, l, group, now, b, &cost)) {
            close_group(api, l, group, now, b, &cost);
            l->inside = false;
        }
    }
    arena_reset(l->group_arena);
    l->chosen = NULL;
    if (group != NULL) {
        arena_reset(l->place_arena);
        l->place = group_place(group, l->place_arena);
        l->placed = true;
    }
    return false;
}

void api_v2_get_groups(struct api_v2 *api, const struct engine_request *r, enum matcher_mode mode,
                       struct now now, struct out *out)
{
    api_listing_begin(api, r, mode, now, fill, prepare, out);
}
