#include "edge/core/senders/event.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/core/template/truncate.h"

#define NAME_BYTES_MAX 100
#define LABEL_BYTES_MAX KIB(1)
#define ANNOTATION_BYTES_MAX KIB(4)
#define URL_BYTES_MAX KIB(2)
#define TITLE_CHARS_MAX 100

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

struct alert_strings sender_event_alert(const struct sender_event *ev,
                                        const struct sender_config *s,
                                        const struct alert_strings *open, struct arena *a)
{
    const struct label texts[] = {
        {STR("summary"), truncate_bytes(ev->summary, ANNOTATION_BYTES_MAX, a, NULL)},
        {STR("sender_severity"), truncate_bytes(ev->severity, NAME_BYTES_MAX, a, NULL)}};
    bool is_update = ev->action == SENDER_UPDATE && open != NULL;
    struct alert_strings alert =
        is_update ? *open : (struct alert_strings){.generator_url = STR_EMPTY};

    alert.labels = open != NULL ? open->labels : first_labels(ev, s, a);
    if (!is_update || ev->severity.n > 0)
        alert.labels = labels_with(a, alert.labels, STR("severity"), sender_event_severity(ev, s));
    alert.labels = overlay(alert.labels, s->labels.v, s->labels.n, a);
    alert.annotations = overlay(alert.annotations, ev->annotations.v, ev->annotations.n, a);
    alert.annotations = overlay(alert.annotations, texts, ARRAY_SIZE(texts), a);
    if (ev->url.n <= URL_BYTES_MAX &&
        (str_starts(ev->url, STR("https://")) || str_starts(ev->url, STR("http://"))))
        alert.generator_url = ev->url;
    return alert;
}
