#include "common/core/page_text/page_wording.h"

#include "common/base/text/words.h"
#include "common/base/utf8.h"
#include "common/core/model/site_label.h"
#include "common/core/page_text/alert_subject.h"

#define TITLE_RUNES 64 /* As in the template __tocsin_short. */
#define FOLLOWUP_ALERTS 2
#define EXCERPT_RUNES 300
#define DESCRIPTION_RUNES 1000

/* The subjects of the alerts that a message lists. */
struct listed_subjects {
    const struct alert_subject *v[WORDING_ALERTS];
    size_t n, total;
    struct str detail, title; /* As the reader sees them. The title includes the detail. */
};

static struct str first_runes(struct str s, size_t n)
{
    return s.n <= n ? s : str_sub(s, 0, runes_end(s, n));
}

static struct str shortened(struct arena *a, struct str s, size_t runes)
{
    struct str start = first_runes(s, runes);

    if (start.n == s.n)
        return s;
    /* A service would turn a part of a URL into a broken link. */
    size_t word = start.n;

    while (word > 0 && (unsigned char)start.p[word - 1] > ' ')
        word--;
    if (str_contains(str_sub(start, word, start.n), STR("://")))
        start.n = word;
    return arena_fmt(a, STR_FMT "..", STR_ARG(start));
}

/* On standby, the alerts still have their own `site` label, which the text must name too. */
static const struct notice_alert *with_exported_sites(struct arena *a,
                                                      const struct notice_page *page,
                                                      const struct notice_alert *alerts, size_t n)
{
    struct notice_alert *copies = NULL;

    for (size_t i = 0; i < n && page->affected_sites_n == 1; i++) {
        if (!labels_name_other_site(alerts[i].labels, page->affected_sites[0]))
            continue;
        if (copies == NULL)
            copies = memcpy(ARENA_ARRAY(a, struct notice_alert, n), alerts, n * sizeof(*alerts));
        copies[i].labels =
            labels_with(a, labels_at_site(a, alerts[i].labels, page->affected_sites[0]),
                        STR(SITE_LABEL), STR_EMPTY);
    }
    return copies != NULL ? copies : alerts;
}

static struct listed_subjects find_subjects(struct arena *a, const struct notice_page *page,
                                            const struct notice_alert *alerts, size_t n,
                                            size_t total)
{
    struct listed_subjects s = {.total = page->new_alerts > 0 ? page->new_alerts : total};

    n = n < ALERT_SUBJECT_COMPARED_MAX ? n : ALERT_SUBJECT_COMPARED_MAX;
    alerts = with_exported_sites(a, page, alerts, n);
    for (; s.n < n && s.n < s.total && s.n < WORDING_ALERTS; s.n++)
        s.v[s.n] = alert_subject_find(a, &alerts[s.n], alerts, n);
    s.detail = s.n > 0 ? alert_subject_detail(a, s.v[0], page->detail) : page->detail;
    s.detail = shortened(a, s.detail, TITLE_RUNES);
    s.title = notice_full_title(a, first_runes(page->title, TITLE_RUNES), s.detail);
    return s;
}

static struct str annotation(const struct notice_alert *alert, const char *name)
{
    return str_trim(labels_get(alert->annotations, str_from(name)));
}

static struct str description_of(const struct notice_alert *alert)
{
    struct str description = annotation(alert, "description");

    return description.n > 0 ? description : annotation(alert, "message");
}

static struct str label_values(struct arena *a, struct labels labels)
{
    struct buf b = BUF_EMPTY;

    buf_add_str(&b, labels_get(labels, STR("alertname")));
    LABELS_EACH (&labels, l) {
        if (str_eq_c(l->name, "alertname"))
            continue;
        if (b.n > 0)
            buf_add_char(&b, ' ');
        buf_add_str(&b, l->value);
    }
    return buf_take(&b, a);
}

/* The title of an alert from an email, for example, starts with its summary. */
static bool needs_excerpt(const struct notice_alert *alert, struct str title)
{
    struct str head = first_runes(annotation(alert, "summary"), TITLE_RUNES);

    return head.n > 0 && str_starts(title, head) && description_of(alert).n > 0;
}

/* The start of the description replaces the summary, unless the title truncates the summary. */
static struct str excerpt_of(struct arena *a, const struct notice_alert *alert)
{
    struct str summary = annotation(alert, "summary");
    struct buf b CLEARED = BUF_EMPTY;

    words_add_line(&b, description_of(alert));
    struct str excerpt = shortened(a, buf_str(&b), EXCERPT_RUNES);

    if (first_runes(summary, TITLE_RUNES).n == summary.n)
        return arena_str(a, excerpt);
    return arena_fmt(a, STR_FMT " - " STR_FMT, STR_ARG(summary), STR_ARG(excerpt));
}

static struct str prose_of(const struct notice_alert *alert)
{
    struct str summary = annotation(alert, "summary");

    return summary.n > 0 ? summary : description_of(alert);
}

static struct str text_of(struct arena *a, const struct notice_alert *alert, struct str title)
{
    if (needs_excerpt(alert, title))
        return excerpt_of(a, alert);
    return prose_of(alert).n > 0 ? prose_of(alert) : label_values(a, alert->labels);
}

static bool has_shared_text(const struct notice *n)
{
    return n->alerts_n > 1 && labels_get(n->common_annotations, STR("summary")).n > 0 &&
           !needs_excerpt(&n->alerts[0], n->page->title);
}

/* For example, "Pod is not ready (namespace shop, pod web-1)." */
static struct str with_subject(struct arena *a, struct str text, const struct alert_subject *s,
                               enum subject_part part, struct str title)
{
    struct buf prose CLEARED = BUF_EMPTY;

    alert_prose_add(&prose, first_runes(text, EXCERPT_RUNES));
    struct str shown = notice_full_title(a, title, buf_str(&prose));
    struct str subject = alert_subject_labeled(a, s, part, shown);
    bool has_period = str_ends(text, STR(".")) && !str_ends(text, STR(".."));
    struct buf b = BUF_EMPTY;

    if (subject.n == 0)
        return text;
    /* A call or a text message may lose the end of a long text. */
    if (first_runes(text, EXCERPT_RUNES).n < text.n)
        return arena_fmt(a, STR_FMT ": " STR_FMT, STR_ARG(subject), STR_ARG(text));
    buf_add_str(&b, str_sub(text, 0, text.n - has_period));
    if (str_ends(buf_str(&b), STR(")")))
        buf_add_fmt(&b, ": " STR_FMT, STR_ARG(subject));
    else
        buf_add_fmt(&b, " (" STR_FMT ")", STR_ARG(subject));
    if (has_period)
        buf_add_char(&b, '.');
    return buf_take(&b, a);
}

/* M9: the reader must know which alert is not suppressed, even if it has no subject otherwise. */
static struct str with_labels(struct arena *a, struct str text, struct labels labels)
{
    static const char *const omitted[] = {"alertname", "service", "severity", "site", "team"};

    for (size_t i = 0; i < ARRAY_SIZE(omitted); i++)
        labels = labels_with(a, labels, str_from(omitted[i]), STR_EMPTY);
    return notice_full_title(a, text, label_values(a, labels));
}

static struct str entry_of(struct arena *a, const struct notice *n, const struct listed_subjects *s,
                           size_t i, struct str text)
{
    const struct notice_alert *alert = &n->alerts[i];
    const struct alert_subject *subject = s->v[i];

    if (has_shared_text(n)) {
        struct str own = alert_subject_text(a, subject, SUBJECT_OWN, STR_EMPTY);

        return own.n > 0 ? own : labels_get(alert->labels, STR("alertname"));
    }
    if (prose_of(alert).n == 0)
        return text;
    if (n->alerts_n == 1 && n->page->suppressed_alerts > 0) {
        const struct notice_alert *other = n->suppressed_n > 0 ? n->suppressed : NULL;

        if (alert_subject_text(a, subject, SUBJECT_WHOLE, STR_EMPTY).n == 0)
            return with_labels(a, text, alert->labels);
        /* The title already distinguishes it from an alert at another site. */
        if (other != NULL &&
            str_eq(labels_get(other->labels, STR("site")), labels_get(alert->labels, STR("site"))))
            subject = alert_subject_find(a, alert, other, 1);
    }
    return with_subject(a, text, subject, SUBJECT_WHOLE, s->title);
}

static struct str unshown_description(struct arena *a, const struct notice *n, struct str text)
{
    struct str description = description_of(&n->alerts[0]);

    if (needs_excerpt(&n->alerts[0], n->page->title) || str_contains(text, description))
        return STR_EMPTY;
    return shortened(a, description, DESCRIPTION_RUNES);
}

struct page_wording page_wording_of(struct arena *a, const struct notice *n)
{
    const struct listed_subjects s =
        find_subjects(a, n->page, n->alerts, n->alerts_n, n->alerts_n + n->truncated_alerts);
    struct page_wording w = {.detail = s.detail,
                             .subject =
                                 alert_subject_list(a, s.v, s.n, s.total, STR_EMPTY, STR_EMPTY),
                             .rest = alert_subject_list(a, s.v, s.n, s.total, STR_EMPTY, s.title),
                             .shared_text = STR_EMPTY,
                             .description = STR_EMPTY,
                             .alerts_n = s.n};
    /* Other follow-ups can overwrite a page in a chat while its list is still needed. */
    bool is_brief = n->page->event == NOTICE_RESOLVED || n->page->event == NOTICE_REPLACED;

    if (s.n == 0)
        return w;
    if (is_brief && s.n > FOLLOWUP_ALERTS)
        w.alerts_n = FOLLOWUP_ALERTS;
    for (size_t i = 0; i < w.alerts_n; i++) {
        w.alerts[i].text = text_of(a, &n->alerts[i], n->page->title);
        w.alerts[i].entry = entry_of(a, n, &s, i, w.alerts[i].text);
    }
    if (has_shared_text(n))
        w.shared_text = with_subject(a, w.alerts[0].text, s.v[0], SUBJECT_SHARED, s.title);
    w.description = unshown_description(a, n, w.alerts[0].text);
    return w;
}

void page_set_listing(struct arena *a, struct notice_page *page, const struct notice_alert *alerts,
                      size_t n, size_t total)
{
    /* A digest can have thousands of incidents, so only the results stay in its arena. */
    struct arena *scratch CLEARED_ARENA = arena_new(4096);
    const struct listed_subjects s = find_subjects(scratch, page, alerts, n, total);

    page->listing = (struct notice_listing){
        .detail = arena_str(a, s.detail),
        .subject =
            arena_str(a, alert_subject_list(scratch, s.v, s.n, s.total, STR_EMPTY, STR_EMPTY)),
        .both = arena_str(a, alert_subject_list(scratch, s.v, s.n, s.total, s.detail, s.title))};
}
