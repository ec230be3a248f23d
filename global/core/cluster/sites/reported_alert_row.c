#include "global/core/cluster/sites/reported_alert_row.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/text/time_text.h"
#include "common/core/escalation/standby_record.h"
#include "common/core/model/site_label.h"
#include "global/core/cluster/sites/reported_alerts.h"

#include <errno.h>

#define ELLIPSIS "…"

/* Limits on the total size of a row's labels and of its annotations. */
#define LABELS_BYTES_MAX KIB(16)
#define ANNOTATIONS_BYTES_MAX KIB(16)

/* Covers every timestamp that an edge accepts, and keeps sums of times from overflowing. */
#define TIME_MS_MAX (INT64_C(1) << 48)

/* Returns whether a label must be kept when a row has too many labels. Incidents are usually routed
 * and grouped by these labels. */
static bool label_is_essential(struct str name)
{
    return str_eq_c(name, "alertname") || str_eq_c(name, "severity") || str_eq_c(name, "team") ||
           str_eq_c(name, "service");
}

static struct str cut(struct arena *a, struct str s, size_t max, struct report_row_limits *limits)
{
    size_t ellipsis_n = sizeof(ELLIPSIS) - 1, n;

    if (s.n <= max)
        return s;
    limits->truncated++;
    n = max > ellipsis_n ? max - ellipsis_n : 0;
    while (n > 0 && ((unsigned char)s.p[n] & 0xC0) == 0x80)
        n--;
    return arena_fmt(a, STR_FMT ELLIPSIS, (int)n, s.p);
}

struct text_limits {
    size_t n_max, value_max, bytes_max;
};

/* Sorts the labels and limits them to `n_max` pairs and `bytes_max` bytes. If there are too many,
 * keeps the essential labels and then the first of the others by name. */
static struct labels limit_labels(struct arena *a, struct label *v, size_t n,
                                  struct text_limits max, struct report_row_limits *limits)
{
    size_t room = max.bytes_max, others, kept = 0;

    n = labels_sort(v, n);
    others = max.n_max;
    for (size_t i = 0; i < n; i++)
        others -= label_is_essential(v[i].name) && others > 0;
    for (size_t i = 0; i < n; i++) {
        struct label l = v[i];

        if (!label_is_essential(l.name)) {
            if (others == 0 || room < l.name.n + sizeof(ELLIPSIS)) {
                limits->truncated++;
                continue;
            }
            others--;
        }
        l.value = cut(a, l.value, max.value_max, limits);
        if (l.name.n + l.value.n > room && !label_is_essential(l.name))
            l.value = cut(a, l.value, room - l.name.n, limits);
        room -= room < l.name.n + l.value.n ? room : l.name.n + l.value.n;
        v[kept++] = l;
    }
    return (struct labels){.v = v, .n = kept};
}

static int read_labels(const struct json_view *o, const char *key, struct arena *a,
                       struct text_limits max, struct report_row_limits *limits, struct labels *ret,
                       struct err *err)
{
    const struct json_view *map = NULL;
    struct label *v;
    size_t n = 0;

    if (JSON_GET(o, err, INTO_OBJECT(key, &map)) < 0)
        return -EINVAL;
    v = arena_alloc_raw(a, json_view_count(map) * sizeof(*v));
    JSON_VIEW_EACH (map, it) {
        if (it->kind != JSON_STRING)
            return err_set(err, -EINVAL, "%s: must be an object with string values", key);
        v[n++] =
            (struct label){.name = cut(a, it->key, REPORT_NAME_MAX, limits), .value = it->text};
    }
    *ret = limit_labels(a, v, n, max, limits);
    return 0;
}

static int read_state(const struct json_view *o, bool *ret_firing, struct err *err)
{
    struct str state = STR_EMPTY;

    if (JSON_GET(o, err, INTO("state", &state)) < 0)
        return -EINVAL;
    if (!str_eq_c(state, "firing") && !str_eq_c(state, "resolved"))
        return err_set(err, -EINVAL, "state: must be \"firing\" or \"resolved\"");
    *ret_firing = str_eq_c(state, "firing");
    return 0;
}

static int64_t limit_time(int64_t wall_ms)
{
    return wall_ms == WALL_ABSENT ? wall_ms : clamp_i64(wall_ms, -TIME_MS_MAX, TIME_MS_MAX);
}

int report_row_read(const struct json_view *o, struct str site, struct arena *arena,
                    struct report_state *ret, struct report_row_limits *limits, struct err *err)
{
    static const struct text_limits label_limits = {.n_max = REPORT_LABELS_MAX,
                                                    .value_max = REPORT_LABEL_MAX,
                                                    .bytes_max = LABELS_BYTES_MAX},
                                    annotation_limits = {.n_max = REPORT_LABELS_MAX,
                                                         .value_max = REPORT_ANNOTATION_MAX,
                                                         .bytes_max = ANNOTATIONS_BYTES_MAX};
    struct report_state s = {.age_ms = -1, .resolved_age_ms = -1, .gap_ms = -1};

    if (read_state(o, &s.firing, err) < 0 ||
        JSON_GET(o, err, INTO("seq", &s.seq), INTO("episode", &s.episode),
                 INTO("reason", &s.reason), INTO("suppressed", &s.suppressed),
                 INTO("generator_url", &s.generator_url), INTO("starts_at_ms", &s.starts_wall_ms),
                 INTO("ends_at_ms", &s.ends_wall_ms), INTO("first_seen_ms", &s.first_seen_wall_ms),
                 INTO("transitions", &s.transitions), INTO("copy", &s.is_copy),
                 INTO("suppressed_until_ms", &s.suppressed_until_wall_ms)) < 0 ||
        JSON_GET(o, err, INTO("age_ms", &s.age_ms), INTO("resolved_age_ms", &s.resolved_age_ms),
                 INTO("gap_ms", &s.gap_ms), INTO("first_episode", &s.first_episode),
                 INTO("in_doubt", &s.in_doubt), INTO("gap_in_doubt", &s.gap_in_doubt),
                 INTO("new_firing", &s.new_firing), INTO("for_site", &s.for_site)) < 0)
        return -EINVAL;
    if (read_labels(o, "labels", arena, label_limits, limits, &s.labels, err) < 0 ||
        read_labels(o, "annotations", arena, annotation_limits, limits, &s.annotations, err) < 0)
        return -EINVAL;
    if (s.seq == 0 || s.episode == 0)
        return err_set(err, -EINVAL, "\"seq\" and \"episode\" must be at least 1");
    s.starts_wall_ms = limit_time(s.starts_wall_ms);
    s.ends_wall_ms = limit_time(s.ends_wall_ms);
    s.first_seen_wall_ms = clamp_i64(s.first_seen_wall_ms, -TIME_MS_MAX, TIME_MS_MAX);
    s.age_ms = min_i64(s.age_ms, STANDBY_TIMEOUT_MAX_MS);
    s.resolved_age_ms = min_i64(s.resolved_age_ms, STANDBY_TIMEOUT_MAX_MS);
    s.gap_ms = min_i64(s.gap_ms, STANDBY_TIMEOUT_MAX_MS);
    s.sent_labels = s.labels;
    s.labels = labels_at_site(arena, s.labels, site);
    s.reason = cut(arena, s.reason, REPORT_REASON_MAX, limits);
    s.suppressed = cut(arena, s.suppressed, REPORT_REASON_MAX, limits);
    s.generator_url = cut(arena, s.generator_url, REPORT_URL_MAX, limits);
    *ret = s;
    return 0;
}

void report_row_set_site(struct report_state *s, struct str reporting, struct str site,
                         struct arena *a)
{
    s->via_hub = !str_eq(site, reporting);
    if (s->via_hub)
        s->labels = labels_at_site(a, s->sent_labels, site);
    s->sent_labels = (struct labels){0};
    s->for_site = STR_EMPTY;
}

void report_row_write(struct json_writer *w, const struct report_state *s)
{
    JSON_PUT(w, KV("seq", s->seq), KV("episode", s->episode),
             KV("state", s->firing ? STR("firing") : STR("resolved")), KV("reason", s->reason),
             KV("suppressed", s->suppressed));
    labels_put_json(w, "labels", s->labels);
    labels_put_json(w, "annotations", s->annotations);
    JSON_PUT(w, KV("generator_url", s->generator_url), KV("starts_at_ms", s->starts_wall_ms),
             KV("ends_at_ms", s->ends_wall_ms), KV("first_seen_ms", s->first_seen_wall_ms),
             KV("transitions", s->transitions));
    if (s->via_hub)
        json_put_str(w, "for_site", labels_get(s->labels, STR(SITE_LABEL)));
    json_put_flag(w, "in_doubt", s->in_doubt);
    json_put_flag(w, "copy", s->is_copy);
    if (s->suppressed_until_wall_ms > 0)
        json_put_i64(w, "suppressed_until_ms", s->suppressed_until_wall_ms);
}
