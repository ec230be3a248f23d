/* Provides an edge's alerts to the overview. It scans the alert table, or uses the label index if
 * the filter selects few alerts. */
#include "common/core/api/overview/overview_alert_source.h"

#include "common/base/json/json.h"
#include "common/core/api/label_filter.h"

#define BATCH 32 /* number of alerts that are prefetched together */

struct walk {
    struct label_filter *filter;
    size_t place; /* cursor for alerts_next */
    /* Fingerprints to visit, starting at fps_at, or NULL to scan the whole table. Owned by the
     * walk. */
    uint64_t *fps;
    size_t fps_n, fps_at;
};

static void *begin(void *arg, const struct overview_query *q)
{
    const struct overview_alerts *s = arg;
    struct walk *w = xcalloc(1, sizeof(*w));

    w->filter = label_filter_new(&q->filter.labels);
    if (q->one) {
        w->fps = xcalloc(1, sizeof(*w->fps));
        w->fps[0] = q->fp;
        w->fps_n = 1;
    } else {
        w->fps = api_candidates(s->api, &q->filter, &w->fps_n);
    }
    return w;
}

static void end(void *arg UNUSED, void *walk)
{
    struct walk *w = walk;

    free(w->filter);
    free(w->fps);
    free(w);
}

/* Fetches the next batch of alerts and returns its size, or 0 at the end. A walk spends most of its
 * time waiting for memory, so each level of pointers is prefetched for the whole batch. */
static size_t next_alerts(const struct alerts *alerts, struct walk *w, bool texts,
                          const struct overview_tally *t, struct alert **v)
{
    size_t n = w->fps == NULL ? alerts_next(alerts, &w->place, v, BATCH) : 0;

    while (n < BATCH && w->fps_at < w->fps_n) {
        v[n] = alerts_find(alerts, w->fps[w->fps_at++]);
        n += v[n] != NULL;
    }
    for (size_t i = 0; i < n; i++) {
        __builtin_prefetch(v[i]->groups);
        for (size_t k = 0; k < (texts ? 4 : 0); k++)
            __builtin_prefetch((const char *)v[i]->text + 64 * k);
    }
    for (size_t i = 0; i < n; i++) {
        if (v[i]->groups != NULL)
            group_prefetch(v[i]->groups->group);
    }
    for (size_t i = 0; i < n; i++) {
        if (v[i]->groups != NULL)
            overview_prefetch(t, group_serial(v[i]->groups->group));
    }
    return n;
}

/* ---- counting ---- */

static void count_in_group(struct overview_tally *t, const struct overview_query *q,
                           const struct group *group, const struct overview_item *item)
{
    struct overview_group *g = overview_group(t, group != NULL ? group_serial(group) : 0);

    if (g == NULL)
        return;
    if (g->alerts == 0) {
        struct labels labels = group != NULL ? group_labels(group) : (struct labels){0};

        overview_begin_group(g, labels.n > 0 ? labels.v[0].value : STR_EMPTY);
    }
    overview_count_in(t, q, g, item);
}

static struct str instance_of(const void *alert)
{
    return alert_label(alert, STR("instance"));
}

static void count_alert(struct overview_tally *t, const struct overview_query *q,
                        const struct alert *a, struct arena *scratch)
{
    const struct api_filter *f = &q->filter;
    bool any_receiver = f->receiver == NULL && f->receiver_matchers.n == 0;
    /* an alert has no group if the group limit was reached */
    bool listed = a->groups == NULL && any_receiver;
    bool suppressed = a->silenced || a->inhibited, active = listed && !suppressed;
    struct overview_item item = {.ref = {{a->fp}},
                                 .severity = a->severity - 1U,
                                 .starts_wall_ms = a->starts_wall_ms,
                                 .word = instance_of,
                                 .of = a};

    for (const struct group_alert *m = a->groups; m != NULL; m = m->next) {
        bool muted = group_muted_by(m->group).n > 0;

        item.active = !suppressed && !muted;
        if ((!any_receiver && !api_filter_group_receiver(f, m->group)) || (muted && !f->muted) ||
            (item.active && !f->active))
            continue;
        listed = true;
        active = active || item.active;
        if (q->by_n == 0 && !q->is_completion)
            count_in_group(t, q, m->group, &item);
    }
    if (!listed || (active && !f->active))
        return;
    item.active = active;
    t->alerts++;
    t->active += active;
    if (q->is_completion)
        overview_count_texts(t, q, alert_labels(a, scratch));
    else if (q->by_n > 0)
        overview_count_by(t, q, alert_labels(a, scratch), &item);
    else if (a->groups == NULL)
        count_in_group(t, q, NULL, &item);
}

/* Caches the alert's muting state and severity in the alert. Its labels never change, and its
 * muting state rarely does. */
static void cache_status(const struct overview_alerts *s, struct alert *a, struct now now,
                         struct arena *scratch)
{
    struct alert_status status;

    s->api->status(s->api->arg, a, now, scratch, &status);
    a->silenced = status.silenced_by_n > 0;
    a->inhibited = status.inhibited_by_n > 0;
    a->muting_generation = s->muting.generation;
    if (a->severity == 0)
        a->severity = (uint8_t)(overview_rank(alert_label(a, STR("severity"))) + 1);
}

static void visit_alert(const struct overview_alerts *s, const struct overview_query *q,
                        struct overview_tally *t, struct alert *a, struct now now,
                        struct arena *scratch, size_t *cost)
{
    *cost += q->words_n * OVERVIEW_COST_WORD;
    if (q->words_n > 0 && !overview_finds(q, alert_labels(a, scratch),
                                          overview_summary(alert_annotations(a, scratch))))
        return;
    if (a->muting_generation != s->muting.generation) {
        cache_status(s, a, now, scratch);
        *cost += OVERVIEW_COST_STATUS;
    }
    *cost += OVERVIEW_COST_COUNTED;
    if ((q->filter.silenced || !a->silenced) && (q->filter.inhibited || !a->inhibited))
        count_alert(t, q, a, scratch);
}

static bool count_slice(void *arg, void *walk, const struct overview_query *q,
                        struct overview_tally *t, struct now now, size_t *cost)
{
    struct overview_alerts *s = arg;
    struct walk *w = walk;
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    size_t until = *cost + API_SLICE_COST_MAX, n = BATCH;
    bool texts = q->filter.labels.n > 0 || q->words_n > 0 || q->by_n > 0 || q->is_completion;
    const struct inhibit *inhibit;
    uint64_t version = s->muted_by(s, &inhibit);
    struct alert *v[BATCH];

    alert_muting_renew(&s->muting, s->api->alerts, inhibit, version);
    label_filter_clear_cache(w->filter);
    while (n > 0 && *cost < until) {
        n = next_alerts(s->api->alerts, w, texts, t, v);
        *cost += n * (OVERVIEW_COST_SEEN + (texts ? OVERVIEW_COST_READ : 0));
        for (size_t i = 0; i < n; i++) {
            if (v[i]->firing && label_filter_passes(w->filter, v[i]))
                visit_alert(s, q, t, v[i], now, scratch, cost);
        }
        arena_reset(scratch);
    }
    return n == 0;
}

/* ---- JSON output ---- */

static const struct group *group_of(const struct alert *a, uint64_t serial)
{
    for (const struct group_alert *m = a->groups; m != NULL; m = m->next) {
        if (group_serial(m->group) == serial)
            return m->group;
    }
    return NULL;
}

static void put_strings(struct json_writer *w, const char *key, const struct str *v, size_t n)
{
    json_key_array(w, key);
    for (size_t i = 0; i < n; i++)
        json_add_str(w, v[i]);
    json_close_array(w);
}

static bool open_group(void *arg, const struct overview_query *q, const struct overview_group *g,
                       struct json_writer *w)
{
    const struct overview_alerts *s = arg;
    const struct alert *a = alerts_find(s->api->alerts, g->best.ref.v[0]);
    const struct group *group = a != NULL && q->by_n == 0 ? group_of(a, g->key) : NULL;
    struct str_list muted_by;
    struct arena *scratch;

    if (a == NULL || (group == NULL && q->by_n == 0 && g->key != 0))
        return false;
    if (group == NULL) {
        scratch = arena_new(0);
        overview_open_by(w, q, alert_labels(a, scratch));
        arena_free(scratch);
        return true;
    }
    muted_by = group_muted_by(group);
    json_open_object(w);
    labels_put_json(w, "labels", group_labels(group));
    json_put_str(w, "receiver", group_route(group)->receiver->name);
    put_strings(w, "muted_by", muted_by.v, muted_by.n);
    return true;
}

static void put_silences(const struct overview_alerts *s, const struct alert_status *status,
                         struct json_writer *w)
{
    json_key_array(w, "silenced_by");
    for (size_t i = 0; i < status->silenced_by_n; i++) {
        const struct silence *by = s->silence(s->api->arg, status->silenced_by[i]);

        if (by != NULL)
            overview_add_silence(w, by);
    }
    json_close_array(w);
}

static void put_inhibitors(const struct overview_alerts *s, const struct alert_status *status,
                           struct json_writer *w)
{
    json_key_array(w, "inhibited_by");
    for (size_t i = 0; i < status->inhibited_by_n; i++) {
        struct str text = status->inhibited_by[i];
        const struct alert *by = NULL;
        uint64_t fp;

        if (str_to_hex_u64(text, &fp))
            by = alerts_find(s->api->alerts, fp);
        json_open_object(w);
        json_put_str(w, "fingerprint", text);
        if (by != NULL) /* otherwise the inhibiting alert is on another edge */
            json_put_str(w, "alertname", alert_label(by, STR("alertname")));
        json_close_object(w);
    }
    json_close_array(w);
}

/* Writes muted_by. The list is empty unless all of the alert's groups are muted, because only then
 * is the alert not notified. */
static void put_muted(const struct alert *a, struct json_writer *w)
{
    struct str_list muted_by = {0};

    for (const struct group_alert *m = a->groups; m != NULL; m = m->next) {
        muted_by = group_muted_by(m->group);
        if (muted_by.n == 0)
            break;
    }
    put_strings(w, "muted_by", muted_by.v, muted_by.n);
}

static bool write_alert(void *arg, struct overview_ref ref, struct now now, struct json_writer *w)
{
    const struct overview_alerts *s = arg;
    const struct alert *a = alerts_find(s->api->alerts, ref.v[0]);
    struct alert_status status;
    struct alert_strings words;
    struct arena *scratch;

    if (a == NULL || !a->firing)
        return false;
    scratch = arena_new(0);
    words = alert_strings(a, scratch);
    s->api->status(s->api->arg, a, now, scratch, &status);
    json_open_object(w);
    json_key(w, "fingerprint");
    json_add_hex(w, a->fp);
    json_put_time(w, "starts_at", a->starts_wall_ms);
    labels_put_json(w, "labels", words.labels);
    overview_put_annotations(w, words.annotations);
    if (words.generator_url.n > 0 && words.generator_url.n <= OVERVIEW_TEXT_MAX)
        json_put_str(w, "generator_url", words.generator_url);
    put_silences(s, &status, w);
    put_inhibitors(s, &status, w);
    put_muted(a, w);
    json_close_object(w);
    arena_free(scratch);
    return true;
}

struct overviews *overview_alerts_new(struct overview_alerts *s)
{
    return overviews_new(&(struct overview_source){.arg = s,
                                                   .version = s->version,
                                                   .begin = begin,
                                                   .count_slice = count_slice,
                                                   .end = end,
                                                   .open_group = open_group,
                                                   .write_alert = write_alert});
}
