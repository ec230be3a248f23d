#include "common/core/api/incident_sample.h"

#include "common/base/json/json_output.h"
#include "common/core/page_text/alert_links.h"

#define RUNBOOKS_MAX 3

void incident_sample_add(struct incident_sample *s, struct notice_alert alert)
{
    for (size_t i = 0; i < s->n; i++) {
        /* A fingerprint does not include the site. */
        if (s->v[i].fp == alert.fp && labels_eq(s->v[i].labels, alert.labels))
            return;
    }
    if (s->n < ARRAY_SIZE(s->v))
        s->v[s->n++] = alert;
    else
        s->has_more = true;
}

/* An exact count of a large incident would have to match up the reports of all its edges. */
static struct str subject_of(const struct incident_sample *s, struct str shown, struct arena *a)
{
    struct str text = alerts_subject(a, s->v, s->n, s->has_more ? 0 : s->n, shown);

    return s->has_more && text.n > 0 ? arena_fmt(a, STR_FMT " and many more", STR_ARG(text)) : text;
}

void incident_sample_put_subject(struct json_writer *w, const struct incident_sample *s,
                                 struct str title, struct str detail)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(2));
    struct str shown = alerts_detail(a, s->v, s->n, detail);

    if (!str_eq(shown, detail))
        json_put_str(w, "display_detail", shown);
    json_put_nonempty(w, "subject", subject_of(s, notice_full_title(a, title, shown), a));
}

static void put_first_alert(struct json_writer *w, const struct incident_sample *s)
{
    for (size_t i = 0; i < s->n; i++) {
        struct str summary = labels_get(s->v[i].annotations, STR("summary"));
        struct str description = labels_get(s->v[i].annotations, STR("description"));

        if (description.n == 0)
            description = labels_get(s->v[i].annotations, STR("message"));
        if (summary.n + description.n == 0)
            continue;
        json_key(w, "first_alert");
        JSON_OBJECT(w, KV("summary", summary), KV("description", description));
        return;
    }
}

static void put_runbooks(struct json_writer *w, const struct incident_sample *s, struct arena *a)
{
    struct str urls[RUNBOOKS_MAX];
    size_t n = 0;

    json_key_array(w, "runbook_urls");
    for (size_t i = 0; i < s->n && n < RUNBOOKS_MAX; i++) {
        struct str url = alert_runbook_url(a, s->v[i].annotations);
        size_t k = 0;

        while (k < n && !str_eq(urls[k], url))
            k++;
        if (k < n || url.n == 0)
            continue;
        urls[n++] = url;
        json_add_str(w, url);
    }
    json_close_array(w);
}

void incident_sample_put_context(struct json_writer *w, const struct incident_sample *s)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(2));

    put_first_alert(w, s);
    put_runbooks(w, s, a);
    json_put_nonempty(w, "graph_url", alerts_graph_url(a, s->v, s->n));
}

void incident_sample_put_alert_subject(struct json_writer *w, const struct incident_sample *s,
                                       struct labels labels, struct labels annotations)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(2));
    const struct notice_alert alert = {.labels = labels, .annotations = annotations};

    json_put_nonempty(w, "subject", alert_subject(a, &alert, s->v, s->n, STR_EMPTY));
}

bool incident_sample_matches(const struct incident_sample *s, const struct incident_query *q,
                             struct buf *text)
{
    struct buf labeled CLEARED = BUF_EMPTY;

    if (incident_query_finds(q, text))
        return true;
    /* A subject consists of labels, so they rule out most incidents at a lower cost. */
    buf_add_str(&labeled, buf_str(text));
    for (size_t i = 0; i < s->n && i < ALERT_SUBJECTS_LISTED; i++) {
        LABELS_EACH (&s->v[i].labels, l) {
            buf_add_str(&labeled, l->name);
            buf_add_str(&labeled, l->value);
            buf_add_char(&labeled, ',');
        }
    }
    if (!incident_query_finds(q, &labeled))
        return false;

    struct arena *a CLEARED_ARENA = arena_new(KIB(2));

    buf_add_char(text, ' ');
    buf_add_str(text, subject_of(s, STR_EMPTY, a));
    return incident_query_finds(q, text);
}
