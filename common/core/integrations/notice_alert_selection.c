#include "common/core/integrations/notice_alert_selection.h"

#include "common/core/template/truncate.h"

#include <assert.h>

static struct labels notice_labels(const struct notice_alert *m, bool annotations)
{
    return annotations ? m->annotations : m->labels;
}

/* Returns true if `l` contains the pair. labels_get is not suitable, because it cannot distinguish
 * an empty annotation from a missing one. */
static bool has_pair(struct labels l, const struct label *pair)
{
    LABELS_EACH (&l, it) {
        if (str_eq(it->name, pair->name))
            return str_eq(it->value, pair->value);
    }
    return false;
}

static struct labels common_pairs(const struct notice_alert *v, size_t n, bool annotations,
                                  struct arena *a)
{
    struct labels first;
    struct label *ret;
    size_t kept = 0;

    if (n == 0)
        return (struct labels){0};
    first = notice_labels(&v[0], annotations);
    ret = ARENA_ARRAY(a, struct label, first.n);
    for (size_t i = 0; i < first.n; i++) {
        bool in_all_alerts = true;

        for (size_t j = 1; j < n && in_all_alerts; j++)
            in_all_alerts = has_pair(notice_labels(&v[j], annotations), &first.v[i]);
        if (in_all_alerts)
            ret[kept++] = first.v[i];
    }
    return (struct labels){.v = ret, .n = kept};
}

struct labels notice_common_labels(const struct notice_alert *v, size_t n, struct arena *a)
{
    return common_pairs(v, n, false, a);
}

struct labels notice_common_annotations(const struct notice_alert *v, size_t n, struct arena *a)
{
    return common_pairs(v, n, true, a);
}

static struct labels truncate_values(struct labels l, size_t max, struct arena *a)
{
    struct label *v = ARENA_ARRAY(a, struct label, l.n);

    for (size_t i = 0; i < l.n; i++)
        v[i] = (struct label){l.v[i].name, truncate_bytes(l.v[i].value, max, a, NULL)};
    return (struct labels){.v = v, .n = l.n};
}

static void truncate_alert(struct notice_alert *v, size_t max, struct arena *a)
{
    v->labels = truncate_values(v->labels, max, a);
    v->annotations = truncate_values(v->annotations, max, a);
    if (v->generator_url.n > max) /* Drop the URL, because a truncated link would not work. */
        v->generator_url = STR_EMPTY;
}

const bool *notice_chosen(const struct notice *n, size_t alerts_n, struct arena *a)
{
    bool *ret = ARENA_ARRAY(a, bool, n->alerts_n);
    size_t chosen = 0;

    for (; n->order != NULL && chosen < alerts_n; chosen++)
        ret[n->order[chosen]] = true;
    for (int resolved = 0; resolved < 2; resolved++) {
        for (size_t i = 0; i < n->alerts_n && chosen < alerts_n; i++) {
            if (n->alerts[i].resolved != (resolved == 1))
                continue;
            ret[i] = true;
            chosen++;
        }
    }
    return ret;
}

const struct notice *notice_abridged(const struct notice *n, size_t alerts_n, size_t text_max,
                                     struct arena *a)
{
    struct notice *ret = ARENA_NEW(a, struct notice);
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, alerts_n);
    const bool *chosen = notice_chosen(n, alerts_n, a);
    size_t kept = 0;

    assert(alerts_n <= n->alerts_n);
    for (int resolved = 0; resolved < 2; resolved++) {
        for (size_t i = 0; i < n->alerts_n && kept < alerts_n; i++) {
            if (chosen[i] && n->alerts[i].resolved == (resolved == 1))
                v[kept++] = n->alerts[i];
        }
    }
    for (size_t i = 0; i < kept && text_max > 0; i++)
        truncate_alert(&v[i], text_max, a);
    *ret = *n;
    if (text_max > 0) {
        ret->group_labels = truncate_values(n->group_labels, text_max, a);
        ret->common_labels = truncate_values(n->common_labels, text_max, a);
        ret->common_annotations = truncate_values(n->common_annotations, text_max, a);
    }
    ret->alerts = v;
    ret->alerts_n = alerts_n;
    ret->order = NULL;
    ret->suppressed_n = 0;
    ret->truncated_alerts += n->alerts_n - alerts_n;
    return ret;
}

const struct notice *notice_with_suppressed(const struct notice *n, struct arena *a)
{
    if (n->page == NULL || n->page->suppressed_alerts == 0 || n->page->event == NOTICE_RESOLVED)
        return n;
    size_t all = n->alerts_n + n->suppressed_n;
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, all);
    struct notice *ret = ARENA_NEW(a, struct notice);

    for (size_t i = 0; i < all; i++)
        v[i] = i < n->alerts_n ? n->alerts[i] : n->suppressed[i - n->alerts_n];
    *ret = *n;
    ret->alerts = v;
    ret->alerts_n = all;
    ret->order = NULL;
    ret->truncated_alerts += n->page->suppressed_alerts - n->suppressed_n;
    if (n->suppressed_n > 0) {
        ret->common_labels = notice_common_labels(v, all, a);
        ret->common_annotations = notice_common_annotations(v, all, a);
    }
    return ret;
}
