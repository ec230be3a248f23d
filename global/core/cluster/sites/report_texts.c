#include "global/core/cluster/sites/report_texts.h"

#include "global/core/cluster/sites/reported_alerts.h"

struct report_texts {
    size_t references;
    struct label labels[]; /* The labels and annotations, followed by the bytes of all strings. */
};

struct packer {
    struct label *labels;
    char *bytes;
};

/* Returns a static copy of a name that most alerts have, or "" for any other name. */
static struct str common_name(struct str name)
{
    static const struct str names[] = {
        STR_INIT("alertname"), STR_INIT("cluster"),    STR_INIT("description"),
        STR_INIT("instance"),  STR_INIT("job"),        STR_INIT("namespace"),
        STR_INIT("pod"),       STR_INIT("prometheus"), STR_INIT("runbook_url"),
        STR_INIT("service"),   STR_INIT("severity"),   STR_INIT("site"),
        STR_INIT("summary"),   STR_INIT("team")};

    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        if (str_eq(name, names[i]))
            return names[i];
    }
    return STR_EMPTY;
}

static size_t labels_bytes(struct labels l)
{
    size_t n = 0;

    LABELS_EACH (&l, it)
        n += sizeof(*it) + it->name.n - common_name(it->name).n + it->value.n;
    return n;
}

static struct str pack_str(struct packer *p, struct str s)
{
    char *to = p->bytes;

    if (s.n > 0)
        memcpy(to, s.p, s.n);
    p->bytes += s.n;
    return (struct str){.p = to, .n = s.n};
}

static struct labels pack_labels(struct packer *p, struct labels l)
{
    struct label *v = p->labels;

    p->labels += l.n;
    for (size_t i = 0; i < l.n; i++) {
        struct str common = common_name(l.v[i].name);

        v[i].name = common.n > 0 ? common : pack_str(p, l.v[i].name);
        v[i].value = pack_str(p, l.v[i].value);
    }
    return (struct labels){.v = v, .n = l.n};
}

/* Copies the strings of `s` into a new block, and makes `s` point to the copies. */
static struct report_texts *pack(struct report_state *s)
{
    struct report_texts *t =
        xmalloc(sizeof(*t) + labels_bytes(s->labels) + labels_bytes(s->annotations) +
                s->suppressed.n + s->reason.n + s->generator_url.n + 1);
    struct packer p = {.labels = t->labels,
                       .bytes = (char *)(t->labels + s->labels.n + s->annotations.n)};

    t->references = 1;
    s->labels = pack_labels(&p, s->labels);
    s->annotations = pack_labels(&p, s->annotations);
    s->suppressed = pack_str(&p, s->suppressed);
    s->reason = pack_str(&p, s->reason);
    s->generator_url = pack_str(&p, s->generator_url);
    return t;
}

static struct report_texts *share(struct report_state *s, const struct report *with)
{
    with->texts->references++;
    s->labels = with->s.labels;
    s->annotations = with->s.annotations;
    s->suppressed = with->s.suppressed;
    s->reason = with->s.reason;
    s->generator_url = with->s.generator_url;
    return with->texts;
}

static bool has_same_texts(const struct report *report, const struct report_state *s)
{
    if (report->texts == NULL || !str_eq(report->s.reason, s->reason) ||
        !str_eq(report->s.suppressed, s->suppressed))
        return false;
    return str_eq(report->s.generator_url, s->generator_url) &&
           labels_eq(report->s.annotations, s->annotations) &&
           labels_eq(report->s.labels, s->labels);
}

void report_copy_state(struct report *report, const struct report_state *state)
{
    const struct report *same = report_next_of_alert(report, NULL);
    struct report_texts *old = report->texts;
    struct report_state copy = *state;

    while (same != NULL && !has_same_texts(same, state))
        same = report_next_of_alert(report, same);
    report->texts = same != NULL ? share(&copy, same) : pack(&copy);
    report->s = copy;
    report_texts_unref(old);
}

void report_texts_unref(struct report_texts *t)
{
    if (t != NULL && --t->references == 0)
        free(t);
}
