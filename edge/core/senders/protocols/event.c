#include "edge/core/senders/protocols/event.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/base/text/time_text.h"
#include "common/core/escalation/sender_ack.h"
#include "common/core/escalation/stale_state.h"
#include "common/core/template/truncate.h"

#define NAME_BYTES_MAX 100
#define LABEL_BYTES_MAX KIB(1)
#define ANNOTATION_BYTES_MAX KIB(4)
#define URL_BYTES_MAX KIB(2)
#define TITLE_CHARS_MAX 100
#define STARTS_ANNOTATION "sender_starts_at"

static struct str valid_name(struct str name, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    if (name.n == 0 || ascii_is_digit(name.p[0]))
        buf_add_char(&b, '_');
    for (size_t i = 0; i < name.n && b.n < NAME_BYTES_MAX; i++)
        buf_add_str(&b, ascii_is_alnum(name.p[i]) ? str_sub(name, i, i + 1) : STR("_"));
    return buf_take(&b, a);
}

static void add_field(struct sender_fields *f, struct str name, struct str value, struct arena *a)
{
    if (value.n == 0 || f->n == SENDER_FIELDS_MAX || f->bytes + value.n > SENDER_FIELDS_BYTES_MAX)
        return;
    name = valid_name(name, a);
    for (size_t i = 0; i < f->n; i++) {
        if (str_eq(f->v[i].name, name))
            return;
    }
    f->v[f->n++] = (struct label){name, value};
    f->bytes += value.n;
}

void sender_event_label(struct sender_event *ev, struct str name, struct str value, struct arena *a)
{
    add_field(&ev->labels, name, truncate_bytes(value, LABEL_BYTES_MAX, a, NULL), a);
}

void sender_event_annotate(struct sender_event *ev, struct str name, struct str value,
                           struct arena *a)
{
    name = valid_name(name, a);
    if (!str_eq_c(name, SENDER_ACKED_ANNOTATION) && !str_eq_c(name, SENDER_UNACKED_ANNOTATION) &&
        !str_eq_c(name, STARTS_ANNOTATION))
        add_field(&ev->annotations, name, truncate_bytes(value, ANNOTATION_BYTES_MAX, a, NULL), a);
}

struct str sender_alert_id(struct str sender, struct str dedup_key, struct arena *a)
{
    struct buf b CLEARED = BUF_EMPTY;
    char hex[2 * SHA256_BYTES + 1];

    buf_add_str(&b, sender);
    buf_add_char(&b, '/');
    buf_add_str(&b, dedup_key);
    sha256_hex(b.p, b.n, hex);
    return arena_fmt(a, "%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12, hex + 16, hex + 20);
}

bool sender_alert_id_valid(struct str id)
{
    for (size_t i = 0; i < id.n; i++) {
        if (hex_digit(id.p[i]) < 0 && id.p[i] != '-')
            return false;
    }
    return id.n == SENDER_ALERT_ID_CHARS;
}

struct str sender_event_severity(const struct sender_event *ev, const struct sender_config *s)
{
    struct str fixed = labels_get(s->labels, STR("severity"));

    if (fixed.n > 0)
        return fixed;
    LABELS_EACH (&s->severities, it) {
        if (str_eq_nocase(it->name, ev->severity))
            return it->value;
    }
    return s->default_severity;
}

/* Incidents, standby pages and most routes group by alertname. The name ends with part of the
 * alert's ID, so that two keys with the same summary page separately. */
static struct str alertname_of(const struct sender_event *ev, const struct sender_config *s,
                               struct arena *a)
{
    struct str title = str_trim(ev->summary);

    title = str_trim(str_sub(title, 0, str_find_char(title, '\n')));
    title = title.n > 0 ? truncate_runes(title, TITLE_CHARS_MAX, a, NULL) : s->name;
    return arena_fmt(a, STR_FMT " (%.8s)", STR_ARG(title),
                     sender_alert_id(s->name, ev->dedup_key, a).p);
}

/* Returns `base` with the nonempty labels in `v` added or replaced. */
static struct labels overlay(struct labels base, const struct label *v, size_t n, struct arena *a)
{
    struct label *all = ARENA_ARRAY(a, struct label, base.n + n);
    size_t count = 0;

    LABELS_EACH (&base, it)
        all[count++] = *it;
    for (size_t i = 0; i < n; i++) {
        if (v[i].value.n > 0)
            all[count++] = v[i];
    }
    return (struct labels){all, labels_sort(all, count)};
}

static struct labels first_labels(const struct sender_event *ev, const struct sender_config *s,
                                  struct arena *a)
{
    const struct label name = {STR("alertname"), alertname_of(ev, s, a)};
    const struct label identity[] = {{STR("sender"), s->name}, {STR("dedup_key"), ev->dedup_key}};
    struct labels labels = overlay((struct labels){&name, 1}, ev->labels.v, ev->labels.n, a);

    return overlay(labels, identity, ARRAY_SIZE(identity), a);
}

/* ---- later events for the same key ---- */

/* An unknown name ranks as critical, because it may be the one that pages. */
static unsigned severity_rank(struct str name)
{
    static const char *const names[][3] = {{"P5", "info", "none"},
                                           {"P4", "warning", "low"},
                                           {"P3", "average", "medium"},
                                           {"P2", "error", "high"}};

    for (unsigned rank = 0; rank < ARRAY_SIZE(names); rank++) {
        for (size_t i = 0; i < ARRAY_SIZE(names[0]); i++) {
            if (str_eq_nocase(name, str_from(names[rank][i])))
                return rank;
        }
    }
    return ARRAY_SIZE(names);
}

unsigned sender_alert_rank(const struct alert_strings *alert, const struct matchers *forward)
{
    return (forward != NULL && matchers_match(forward, alert->labels) ? 100 : 0) +
           10 * severity_rank(labels_get(alert->labels, STR("severity"))) +
           severity_rank(labels_get(alert->annotations, STR("sender_severity")));
}

static struct alert_strings with_severity(struct alert_strings alert, const struct sender_config *s,
                                          struct str severity, struct str original, struct arena *a)
{
    const struct label text = {STR("sender_severity"),
                               truncate_bytes(original, NAME_BYTES_MAX, a, NULL)};

    alert.labels = overlay(labels_with(a, alert.labels, STR("severity"), severity), s->labels.v,
                           s->labels.n, a);
    alert.annotations = overlay(alert.annotations, &text, 1, a);
    return alert;
}

static int64_t stated_start_ms(const struct sender_event *ev, const struct sender_history *h)
{
    return start_is_in_future(ev->starts_wall_ms, h->wall_ms) ? 0 : ev->starts_wall_ms;
}

bool sender_event_is_new_firing(const struct sender_event *ev, const struct sender_history *h)
{
    int64_t before_ms =
        h->open != NULL ? annotation_wall_ms(h->open->annotations, STARTS_ANNOTATION) : 0;

    return before_ms > 0 && stated_start_ms(ev, h) > before_ms;
}

static bool has_higher_severity(struct labels annotations, struct labels before)
{
    return severity_rank(labels_get(annotations, STR("sender_severity"))) >
           severity_rank(labels_get(before, STR("sender_severity")));
}

bool sender_alert_is_new_firing(struct labels annotations, struct labels before)
{
    int64_t before_ms = annotation_wall_ms(before, STARTS_ANNOTATION);

    return (before_ms > 0 && annotation_wall_ms(annotations, STARTS_ANNOTATION) > before_ms) ||
           has_higher_severity(annotations, before);
}

bool sender_event_is_outdated(const struct sender_event *ev, const struct alert_strings *open)
{
    int64_t starts_ms = annotation_wall_ms(open->annotations, STARTS_ANNOTATION);

    return ev->starts_wall_ms > 0 && ev->starts_wall_ms < ev->ends_wall_ms &&
           ev->ends_wall_ms < starts_ms;
}

static struct labels with_time(struct labels l, const char *name, int64_t wall_ms, struct arena *a)
{
    return wall_ms > 0 ? labels_with(a, l, str_from(name), time_rfc3339_ms(a, wall_ms)) : l;
}

/* Adds the annotations in which the alert remembers its firing and its acknowledgement. */
static struct labels with_state(struct labels l, const struct sender_event *ev,
                                const struct sender_history *h, struct arena *a)
{
    struct labels before = h->open != NULL ? h->open->annotations : (struct labels){0};
    bool is_acked = sender_ack_wall_ms(before) > 0;
    bool ends_ack =
        is_acked && (ev->action == SENDER_TRIGGER || ev->action == SENDER_UNACKNOWLEDGE);

    l = with_time(l, STARTS_ANNOTATION,
                  max_i64(stated_start_ms(ev, h), annotation_wall_ms(before, STARTS_ANNOTATION)),
                  a);
    l = with_time(l, SENDER_UNACKED_ANNOTATION,
                  ends_ack ? h->wall_ms : annotation_wall_ms(before, SENDER_UNACKED_ANNOTATION), a);
    return with_time(l, SENDER_ACKED_ANNOTATION, ev->action == SENDER_ACKNOWLEDGE ? h->wall_ms : 0,
                     a);
}

/* A reopened alert keeps its name, so that it finds its incident. Its other labels are new, because
 * silences and routes for the earlier firing may not be meant for this one. */
static struct labels opening_labels(const struct sender_event *ev, const struct sender_config *s,
                                    struct labels earlier, struct arena *a)
{
    const struct label kept[] = {
        {STR("alertname"), labels_get(earlier, STR("alertname"))},
        {STR("refired_at"), labels_get(earlier, STR("refired_at"))},
        {STR("severity_rises"), labels_get(earlier, STR("severity_rises"))}};

    return overlay(first_labels(ev, s, a), kept, ARRAY_SIZE(kept), a);
}

/* R10: a higher severity must make a new alert, which no earlier answer covers. If the `severity`
 * label does not show the rise, another label counts it. */
static struct alert_strings with_rise(struct alert_strings alert, const struct sender_history *h,
                                      struct arena *a)
{
    uint64_t rises = 0;

    if (!has_higher_severity(alert.annotations, h->annotations) ||
        !str_eq(labels_get(alert.labels, STR("severity")), labels_get(h->labels, STR("severity"))))
        return alert;
    (void)!str_to_u64(labels_get(h->labels, STR("severity_rises")), &rises);
    alert.labels = labels_with(a, alert.labels, STR("severity_rises"),
                               arena_fmt(a, "%u", (unsigned)rises + 1));
    return alert;
}

struct alert_strings sender_event_apply(const struct sender_event *ev,
                                        const struct sender_config *s,
                                        const struct sender_history *h, struct arena *a)
{
    const struct label summary = {STR("summary"),
                                  truncate_bytes(ev->summary, ANNOTATION_BYTES_MAX, a, NULL)};
    bool is_update = ev->action != SENDER_TRIGGER && h->open != NULL;
    struct alert_strings alert = is_update ? *h->open
                                           : (struct alert_strings){.generator_url = STR_EMPTY},
                         changed;

    alert.labels = h->open != NULL ? h->labels : opening_labels(ev, s, h->labels, a);
    /* This label makes the firing a new alert, which no earlier acknowledgement covers. */
    if (sender_event_is_new_firing(ev, h))
        alert.labels = with_time(alert.labels, "refired_at", ev->starts_wall_ms, a);
    alert.annotations = overlay(alert.annotations, ev->annotations.v, ev->annotations.n, a);
    alert.annotations = with_state(overlay(alert.annotations, &summary, 1, a), ev, h, a);
    if (ev->url.n <= URL_BYTES_MAX &&
        (str_starts(ev->url, STR("https://")) || str_starts(ev->url, STR("http://"))))
        alert.generator_url = ev->url;
    changed = with_severity(alert, s, sender_event_severity(ev, s), ev->severity, a);
    if (h->open == NULL || (is_update && ev->severity.n > 0))
        return with_rise(changed, h, a);
    alert = with_severity(alert, s, labels_get(h->open->labels, STR("severity")),
                          labels_get(h->open->annotations, STR("sender_severity")), a);
    return !is_update &&
                   sender_alert_rank(&changed, h->forward) > sender_alert_rank(&alert, h->forward)
               ? with_rise(changed, h, a)
               : alert;
}

struct alert_strings sender_event_alert(const struct sender_event *ev,
                                        const struct sender_config *s, struct arena *a)
{
    return sender_event_apply(ev, s, &(struct sender_history){.wall_ms = ev->starts_wall_ms}, a);
}
