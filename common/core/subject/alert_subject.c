#include "common/core/subject/alert_subject.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/base/text/words.h"
#include "common/base/utf8.h"

#define LABELS_READ 64
#define PROSE_BYTES_READ 2048
#define VALUES_SHOWN 4
#define VALUE_BYTES_SHOWN 100
#define DETAIL_BYTES_SHOWN 64
#define UNMENTIONED SIZE_MAX

struct subject_value {
    const struct label *label;
    struct str text; /* The label's value, or its host if the prose omits the port. */
    size_t position; /* Where the prose first mentions the value. */
    bool differs;
};

struct alert_subject {
    struct labels labels;
    struct subject_value *v; /* In the order of their positions. */
    size_t n;
    struct str site;      /* "" unless the peers are at several sites. */
    bool names_an_object; /* The prose mentions more than a job or a service. */
};

struct peers {
    const struct notice_alert *v;
    size_t n;
};

/* ---- kinds of labels and values ---- */

/* A message shows these labels in other places. */
static bool is_heading(struct str name)
{
    return STR_IS_ONE_OF(name, "alertname", "severity", "site", "team");
}

static struct str without_port(struct str value)
{
    size_t end = value.n;

    while (end > 0 && ascii_is_digit(value.p[end - 1]))
        end--;
    return end > 1 && end < value.n && value.p[end - 1] == ':' ? str_sub(value, 0, end - 1) : value;
}

/* Such a program reports on other things, and Prometheus adds its name to all of their series. */
static bool is_exporter(struct str value)
{
    return str_contains(value, STR("exporter")) || str_contains(value, STR("-metrics")) ||
           str_ends(value, STR("kubelet")) || str_ends(value, STR("cadvisor"));
}

/* On Kubernetes, an IP address with a port belongs to the exporter's pod. Elsewhere, it may be the
 * only name of the host. */
static bool is_scrape_address(const struct alert_subject *s, struct str value)
{
    bool is_address =
        without_port(value).n < value.n && (ascii_is_digit(value.p[0]) || value.p[0] == '[');

    return is_exporter(value) || (is_address && labels_get(s->labels, STR("namespace")).n > 0);
}

/* Such a value means nothing without the name of its label. */
static bool needs_name(struct str value)
{
    int64_t number;

    return (value.n == 1 && ascii_is_alnum(value.p[0])) || str_to_i64(value, &number) ||
           STR_IS_ONE_OF_NOCASE(value, "true", "false");
}

/* ---- finding the values ---- */

static bool differs_from(const struct label *l, const struct notice_alert *peer)
{
    return !str_eq(l->value, labels_get(peer->labels, l->name));
}

static bool differs(const struct label *l, struct peers peers)
{
    for (size_t i = 0; i < peers.n; i++) {
        if (differs_from(l, &peers.v[i]))
            return true;
    }
    return false;
}

static bool differs_in_port(const struct label *l, struct peers peers)
{
    for (size_t i = 0; i < peers.n; i++) {
        struct str other = labels_get(peers.v[i].labels, l->name);

        if (!str_eq(other, l->value) && str_eq(without_port(other), without_port(l->value)))
            return true;
    }
    return false;
}

static void add_value(struct alert_subject *s, struct subject_value value)
{
    size_t at = s->n;

    for (size_t i = 0; i < s->n; i++) {
        if (s->v[i].label == value.label)
            return;
    }
    for (s->n++; at > 0 && s->v[at - 1].position > value.position; at--)
        s->v[at] = s->v[at - 1];
    s->v[at] = value;
}

static void add_label(struct alert_subject *s, const struct label *l, bool is_own)
{
    add_value(s, (struct subject_value){l, l->value, UNMENTIONED, is_own});
}

/* A digit, a truth value or a word of the alert's name matches by chance, unless it follows the
 * name of its label, as in "shard 3". A word also counts as a part of a path, as in "shop/queue".
 */
static bool is_coincidence(const struct alert_subject *s, const struct subject_value *value,
                           struct str prose)
{
    struct str name = str_sub(labels_get(s->labels, STR("alertname")), 0, VALUE_BYTES_SHOWN);
    struct str before = str_trim(str_sub(prose, 0, value->position));

    if (str_ends_nocase(before, value->label->name))
        return false;
    if ((value->text.n == 1 && needs_name(value->text)) ||
        STR_IS_ONE_OF(value->text, "true", "false"))
        return true;
    return !str_ends(before, STR("/")) && words_in_identifier(name, value->text);
}

static void add_mentioned(struct alert_subject *s, struct labels annotations, struct peers peers)
{
    static const struct str keys[] = {STR_INIT("summary"), STR_INIT("description"),
                                      STR_INIT("message")};
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        buf_add_str(&b, str_sub(labels_get(annotations, keys[i]), 0, PROSE_BYTES_READ));
        buf_add_char(&b, '\n');
    }
    LABELS_EACH (&s->labels, l) {
        struct subject_value value = {.label = l, .text = without_port(l->value)};
        struct str prose = buf_str(&b);

        value.position = words_find(prose, value.text);
        if (value.position == prose.n || is_heading(l->name))
            continue;
        value.differs = differs(l, peers);
        if (!value.differs && is_coincidence(s, &value, prose))
            continue;
        if (str_starts(str_sub(prose, value.position, prose.n), l->value) ||
            differs_in_port(l, peers))
            value.text = l->value;
        add_value(s, value);
        s->names_an_object |= !STR_IS_ONE_OF(l->name, "job", "service");
    }
}

/* Returns `instance`, or else the label that other senders and aggregated series have instead. */
static const struct label *find_instance(const struct alert_subject *s)
{
    static const struct str names[] = {STR_INIT("instance"), STR_INIT("host"), STR_INIT("hostname"),
                                       STR_INIT("pod"), STR_INIT("node")};

    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        LABELS_EACH (&s->labels, l) {
            if (str_eq(l->name, names[i]))
                return l;
        }
    }
    return NULL;
}

/* A disk, a database or an interface cannot be found without its host. A Kubernetes object can. */
static bool lacks_host(const struct alert_subject *s)
{
    for (size_t i = 0; i < s->n; i++) {
        if (STR_IS_ONE_OF(s->v[i].label->name, "host", "hostname", "pod", "node"))
            return false;
    }
    return labels_get(s->labels, STR("namespace")).n == 0;
}

static bool is_distinct_from(const struct alert_subject *s, const struct notice_alert *peer)
{
    for (size_t i = 0; i < s->n; i++) {
        if (s->v[i].differs && differs_from(s->v[i].label, peer))
            return true;
    }
    return s->n > 0 && s->site.n > 0 && !str_eq(s->site, labels_get(peer->labels, STR("site")));
}

static void distinguish_from(struct alert_subject *s, const struct notice_alert *peer)
{
    /* The labels of the heading are the last resort. */
    for (int pass = 0; pass < 2 && !is_distinct_from(s, peer); pass++) {
        LABELS_EACH (&s->labels, l) {
            if (differs_from(l, peer) && !str_eq_c(l->name, "site") &&
                (pass > 0 || !is_heading(l->name)))
                add_label(s, l, true);
        }
    }
}

const struct alert_subject *alert_subject_find(struct arena *a, const struct notice_alert *alert,
                                               const struct notice_alert *peers, size_t peers_n)
{
    const struct peers compared = {
        peers, peers_n < ALERT_SUBJECT_COMPARED_MAX ? peers_n : ALERT_SUBJECT_COMPARED_MAX};
    const struct label site = {STR("site"), labels_get(alert->labels, STR("site"))};
    struct alert_subject *s = ARENA_NEW(a, struct alert_subject);

    s->labels = (struct labels){alert->labels.v,
                                alert->labels.n < LABELS_READ ? alert->labels.n : LABELS_READ};
    s->v = ARENA_ARRAY(a, struct subject_value, s->labels.n);
    s->site = differs(&site, compared) ? site.value : STR_EMPTY;
    add_mentioned(s, alert->annotations, compared);
    const struct label *instance = find_instance(s);
    bool is_own = instance != NULL && differs(instance, compared);

    if (instance != NULL && (!s->names_an_object ||
                             ((is_own || lacks_host(s)) && !is_scrape_address(s, instance->value))))
        add_label(s, instance, is_own);
    for (size_t i = 0; i < compared.n; i++) {
        if (&peers[i] != alert)
            distinguish_from(s, &peers[i]);
    }
    return s;
}

/* ---- text ---- */

static bool has_words(struct str text, struct str words)
{
    text = str_sub(text, 0, PROSE_BYTES_READ);
    return words_find(text, words) < text.n;
}

static void add_separator(struct buf *b, const char *separator)
{
    if (b->n > 0)
        buf_add_str(b, str_from(separator));
}

/* A long value loses its middle, because generated names often differ only at the end. */
static void add_shortened(struct buf *b, struct str text)
{
    if (text.n > VALUE_BYTES_SHOWN) {
        words_add_line(b, str_sub(text, 0, utf8_truncated_length(text, VALUE_BYTES_SHOWN / 2)));
        buf_add_str(b, STR(".."));
        text = str_sub(text, utf8_truncated_length(text, text.n - VALUE_BYTES_SHOWN / 2), text.n);
    }
    words_add_line(b, text);
}

static bool is_self_explanatory(const struct subject_value *value)
{
    return STR_IS_ONE_OF(value->label->name, "alertname", "instance", "host", "hostname", "name") ||
           str_starts(value->text, value->label->name);
}

static void add_text(struct buf *b, const struct subject_value *value, bool is_labeled)
{
    if (needs_name(value->text) || (is_labeled && !is_self_explanatory(value))) {
        add_shortened(b, value->label->name);
        buf_add_char(b, ' ');
    }
    add_shortened(b, value->text);
}

static bool is_repeated(const struct alert_subject *s, const bool *chosen, size_t i)
{
    for (size_t k = 0; k < s->n; k++) {
        if (chosen[k] && str_eq(s->v[k].text, s->v[i].text))
            return !needs_name(s->v[i].text);
    }
    return false;
}

static void choose(const struct alert_subject *s, enum subject_part part, struct str shown,
                   bool *chosen)
{
    size_t n = 0;

    for (unsigned pass = SUBJECT_OWN; pass >= SUBJECT_SHARED; pass--) {
        for (size_t i = 0; (part & pass) != 0 && i < s->n && n < VALUES_SHOWN; i++) {
            if (s->v[i].differs != (pass == SUBJECT_OWN) || has_words(shown, s->v[i].text) ||
                is_repeated(s, chosen, i))
                continue;
            chosen[i] = true;
            n++;
        }
    }
}

static struct str text_of(struct arena *a, const struct alert_subject *s, enum subject_part part,
                          struct str shown, bool is_labeled)
{
    bool chosen[LABELS_READ] = {0};
    struct buf b = BUF_EMPTY;

    choose(s, part, shown, chosen);
    for (size_t i = 0; i < s->n; i++) {
        if (!chosen[i])
            continue;
        /* In a list of alerts, commas separate the alerts. */
        add_separator(&b, part == SUBJECT_OWN ? " " : ", ");
        add_text(&b, &s->v[i], is_labeled);
    }
    if (part != SUBJECT_SHARED && s->site.n > 0) {
        add_separator(&b, " at ");
        add_shortened(&b, s->site);
    }
    return buf_take(&b, a);
}

struct str alert_subject_text(struct arena *a, const struct alert_subject *s,
                              enum subject_part part, struct str shown)
{
    return text_of(a, s, part, shown, false);
}

struct str alert_subject_labeled(struct arena *a, const struct alert_subject *s,
                                 enum subject_part part, struct str shown)
{
    return text_of(a, s, part, shown, true);
}

struct str alert_subject_list(struct arena *a, const struct alert_subject *const *v, size_t n,
                              size_t total, struct str prefix, struct str shown)
{
    struct buf b = BUF_EMPTY;
    size_t listed = 0;

    if (n == 0)
        return prefix;
    struct str shared = alert_subject_text(a, v[0], SUBJECT_SHARED, shown);

    buf_add_str(&b, prefix);
    add_separator(&b, shared.n > 0 ? ", " : "");
    buf_add_str(&b, shared);
    for (size_t i = 0; i < n && i < ALERT_SUBJECTS_LISTED; i++) {
        /* A list that lacked the alerts in `shown` would be misleading. */
        struct str own = alert_subject_text(a, v[i], SUBJECT_OWN, STR_EMPTY);

        if (own.n > 0)
            add_separator(&b, listed++ > 0 ? ", " : ": ");
        buf_add_str(&b, own);
    }
    listed += listed == 0 && shared.n > 0;
    if (listed > 0 && total > listed)
        buf_add_fmt(&b, " and %zu more", total - listed);
    return buf_take(&b, a);
}

/* ---- the detail in a title ---- */

static bool is_in_subject(const struct alert_subject *s, struct str value)
{
    for (size_t i = 0; i < s->n; i++) {
        if (str_eq(s->v[i].label->value, value))
            return true;
    }
    return false;
}

static void add_to_detail(struct buf *b, const struct subject_value *value)
{
    struct buf text CLEARED = BUF_EMPTY;

    add_text(&text, value, false);
    if (b->n + strlen(", ") + text.n > DETAIL_BYTES_SHOWN || has_words(buf_str(b), buf_str(&text)))
        return;
    add_separator(b, ", ");
    buf_add_str(b, buf_str(&text));
}

/* Appends the other values of the detail, and returns whether it had an exporter. */
static bool remove_exporter(struct buf *b, const struct alert_subject *s, struct str detail)
{
    bool found = false;

    for (struct str value; str_split(&detail, ',', &value);) {
        value = str_trim(value);
        if (is_scrape_address(s, value) && !is_in_subject(s, value)) {
            found = true;
            continue;
        }
        add_separator(b, ", ");
        buf_add_str(b, value);
    }
    return found;
}

struct str alert_subject_detail(struct arena *a, const struct alert_subject *s, struct str detail)
{
    struct buf b CLEARED = BUF_EMPTY;
    bool chosen[LABELS_READ] = {0};
    bool is_long = detail.n > DETAIL_BYTES_SHOWN && str_contains(detail, STR(", "));

    if (!s->names_an_object ||
        !(is_long || (is_exporter(detail) && remove_exporter(&b, s, detail))))
        return detail;
    choose(s, SUBJECT_SHARED, STR_EMPTY, chosen);
    for (size_t i = 0; i < s->n; i++) {
        if (chosen[i])
            add_to_detail(&b, &s->v[i]);
    }
    /* The instance may be all that distinguishes this incident from another. */
    const struct label *instance = find_instance(s);

    if (is_long && instance != NULL && !is_scrape_address(s, instance->value) &&
        !is_in_subject(s, instance->value) && has_words(detail, instance->value))
        add_to_detail(&b, &(struct subject_value){.label = instance, .text = instance->value});
    return buf_take(&b, a);
}

/* ---- shortcuts ---- */

struct str alert_subject(struct arena *a, const struct notice_alert *alert,
                         const struct notice_alert *peers, size_t peers_n, struct str shown)
{
    return alert_subject_text(a, alert_subject_find(a, alert, peers, peers_n), SUBJECT_WHOLE,
                              shown);
}

struct str alerts_subject(struct arena *a, const struct notice_alert *alerts, size_t n,
                          size_t total, struct str shown)
{
    const struct alert_subject *v[ALERT_SUBJECTS_LISTED] = {0};
    size_t listed = n < ALERT_SUBJECTS_LISTED ? n : ALERT_SUBJECTS_LISTED;

    for (size_t i = 0; i < listed; i++)
        v[i] = alert_subject_find(a, &alerts[i], alerts, n);
    return alert_subject_list(a, v, listed, total, STR_EMPTY, shown);
}

struct str alerts_detail(struct arena *a, const struct notice_alert *alerts, size_t n,
                         struct str detail)
{
    if (n == 0 || detail.n == 0)
        return detail;
    return alert_subject_detail(a, alert_subject_find(a, &alerts[0], alerts, n), detail);
}
