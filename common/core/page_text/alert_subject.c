#include "common/core/page_text/alert_subject.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/base/text/short_list.h"
#include "common/base/text/words.h"
#include "common/base/utf8.h"
#include "common/core/model/site_label.h"
#include "common/core/page_text/label_kinds.h"

#define LABELS_READ 64
#define PROSE_BYTES_READ 2048
#define VALUES_SHOWN 8
/* A single mention can be a coincidence, such as "failed" for state="failed". */
#define ENOUGH_MENTIONS 2
#define VALUE_BYTES_SHOWN 100
#define DETAIL_BYTES_SHOWN 64
#define UNMENTIONED (SIZE_MAX / 2)
#define LABEL_LIST_START STR("map[")

struct subject_value {
    const struct label *label;
    struct str text; /* The label's value, or its host if the prose omits the port. */
    size_t position; /* Where the prose first mentions the value, or UNMENTIONED plus its kind. */
    bool differs;
};

struct alert_subject {
    struct labels labels;
    enum label_kind *kinds;  /* One for each label. */
    struct subject_value *v; /* In the order of their positions. */
    size_t n;
    struct str site; /* "" unless the peers are at several sites. */
};

struct peers {
    const struct notice_alert *v;
    size_t n;
};

/* ---- kinds of labels and values ---- */

static enum label_kind kind_of(const struct alert_subject *s, const struct label *l)
{
    return s->kinds[l - s->labels.v];
}

static bool is_flag(struct str value)
{
    return STR_IS_ONE_OF_NOCASE(value, "true", "false");
}

/* Such a value means nothing without the name of its label. */
static bool needs_name(struct str value)
{
    int64_t number;

    return (value.n == 1 && ascii_is_alnum(value.p[0])) || str_to_i64(value, &number) ||
           is_flag(value);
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

        if (!str_eq(other, l->value) &&
            str_eq(label_value_without_port(other), label_value_without_port(l->value)))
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
    add_value(s, (struct subject_value){l, l->value, UNMENTIONED + kind_of(s, l), is_own});
}

void alert_prose_add(struct buf *b, struct str text)
{
    for (size_t at; (at = str_find(text, LABEL_LIST_START)) < text.n;) {
        buf_add_str(b, str_sub(text, 0, at));
        at += LABEL_LIST_START.n;
        for (int depth = 1; depth > 0 && at < text.n; at++)
            depth += (text.p[at] == '[') - (text.p[at] == ']');
        text = str_sub(text, at, text.n);
    }
    buf_add_str(b, text);
}

/* Returns the number of mentioned labels, apart from the host and the scrape. */
static size_t add_mentioned(struct alert_subject *s, struct labels annotations, struct peers peers)
{
    static const struct str keys[] = {STR_INIT("summary"), STR_INIT("description"),
                                      STR_INIT("message")};
    struct buf b CLEARED = BUF_EMPTY;
    size_t mentions = 0;

    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        alert_prose_add(&b, str_sub(labels_get(annotations, keys[i]), 0, PROSE_BYTES_READ));
        buf_add_char(&b, '\n');
    }
    LABELS_EACH (&s->labels, l) {
        struct subject_value value = {.label = l, .text = label_value_without_port(l->value)};
        struct str prose = buf_str(&b);
        enum label_kind kind = kind_of(s, l);

        value.position = kind == LABEL_HEADING ? prose.n : words_find(prose, value.text);
        if (value.position == prose.n)
            continue;
        value.differs = differs(l, peers);
        if (str_starts(str_sub(prose, value.position, prose.n), l->value) ||
            differs_in_port(l, peers))
            value.text = l->value;
        if (kind >= LABEL_EXPORTER)
            value.position = UNMENTIONED + kind; /* It must not displace the object. */
        add_value(s, value);
        mentions += kind != LABEL_HOST && kind < LABEL_EXPORTER;
    }
    return mentions;
}

static void add_unmentioned(struct alert_subject *s, size_t mentions, struct peers peers)
{
    /* The summaries of tocsin's own alarms are complete. */
    bool needs_all = mentions < ENOUGH_MENTIONS &&
                     !str_starts(labels_get(s->labels, STR("alertname")), STR("Tocsin"));
    bool has_name = false, has_address = false;

    LABELS_EACH (&s->labels, l) {
        enum label_kind kind = kind_of(s, l);

        if (kind >= LABEL_EXPORTER || is_flag(l->value))
            continue;
        if (needs_all || kind == LABEL_HOST || kind == LABEL_PLACEMENT ||
            label_is_exported_site(l->name))
            add_label(s, l, differs(l, peers));
        if (label_value_is_ip_and_port(l->value))
            has_address = true;
        else
            has_name |= kind != LABEL_NAMESPACE && kind != LABEL_SCOPE;
    }
    if (!needs_all)
        return;
    /* Unless it is a known exporter, the scraped target may itself be the object. */
    LABELS_EACH (&s->labels, l) {
        bool may_be_object = kind_of(s, l) == LABEL_SCRAPE;
        bool needs_job = !has_name && (may_be_object || !has_address);

        if ((needs_job && str_eq_c(l->name, "job")) ||
            (may_be_object && str_eq_c(l->name, "instance")))
            add_label(s, l, differs(l, peers));
    }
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
    /* The labels of the scrape and then those of the heading are the last resort. */
    static const enum label_kind last_kinds[] = {LABEL_SCOPE, LABEL_SCRAPE, LABEL_HEADING};

    for (size_t i = 0; i < ARRAY_SIZE(last_kinds) && !is_distinct_from(s, peer); i++) {
        LABELS_EACH (&s->labels, l) {
            if (kind_of(s, l) <= last_kinds[i] && differs_from(l, peer) &&
                !str_eq_c(l->name, "site"))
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
    s->kinds = ARENA_ARRAY(a, enum label_kind, s->labels.n);
    label_kinds_of(s->labels, s->kinds);
    add_unmentioned(s, add_mentioned(s, alert->annotations, compared), compared);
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

/* A number counts only after the name of its label, as in "GPU: 1", but not in "for 1 minute". */
static bool is_shown(struct str text, const struct subject_value *value)
{
    text = str_sub(text, 0, PROSE_BYTES_READ);
    for (size_t at; (at = words_find(text, value->text)) < text.n;
         text = str_sub(text, at + value->text.n, text.n)) {
        size_t end = at;

        while (end > 0 && !ascii_is_alnum(text.p[end - 1]))
            end--;
        if (!needs_name(value->text) || str_ends_nocase(str_sub(text, 0, end), value->label->name))
            return true;
    }
    return false;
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
            if (s->v[i].differs != (pass == SUBJECT_OWN) || is_shown(shown, &s->v[i]) ||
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
    if (listed > 0)
        short_list_add_suffix(&b, total, listed);
    return buf_take(&b, a);
}

/* ---- the detail in a title ---- */

/* Without an object, the exporter itself may be the problem. */
static bool names_an_object(const struct alert_subject *s)
{
    for (size_t i = 0; i < s->n; i++) {
        enum label_kind kind = kind_of(s, s->v[i].label);

        if (s->v[i].position < UNMENTIONED || kind == LABEL_PLACEMENT || kind == LABEL_OBJECT)
            return true;
    }
    return false;
}

static bool is_omitted_exporter(const struct alert_subject *s, struct str value)
{
    for (size_t i = 0; i < s->n; i++) {
        if (str_eq(s->v[i].label->value, value))
            return false;
    }
    LABELS_EACH (&s->labels, l) {
        if (kind_of(s, l) == LABEL_EXPORTER && str_eq(l->value, value))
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
        if (is_omitted_exporter(s, value)) {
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

    if (!names_an_object(s) || !(is_long || remove_exporter(&b, s, detail)))
        return detail;
    choose(s, SUBJECT_SHARED, STR_EMPTY, chosen);
    for (size_t i = 0; i < s->n; i++) {
        if (chosen[i] && kind_of(s, s->v[i].label) != LABEL_EXPORTER)
            add_to_detail(&b, &s->v[i]);
    }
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
