/* Writes the JSON response of an overview, within its size limits. */
#include "common/core/api/overview/overview_internal.h"

#include "common/base/json/json.h"
#include "common/base/utf8.h"

void overview_open_by(struct json_writer *w, const struct overview_query *q, struct labels l)
{
    json_open_object(w);
    json_key_object(w, "labels");
    for (size_t i = 0; i < q->by_n; i++) {
        struct str value = labels_get(l, q->by[i]);

        if (value.n == 0)
            continue;
        json_key_str(w, q->by[i]);
        json_add_str(w, value);
    }
    json_close_object(w);
}

static void add_text(struct json_writer *w, struct str text, size_t max)
{
    struct buf truncated CLEARED = BUF_EMPTY;

    if (text.n > max) {
        buf_add_str(&truncated, str_sub(text, 0, utf8_truncated_length(text, max)));
        buf_add_str(&truncated, STR("…"));
        text = buf_str(&truncated);
    }
    json_add_str(w, text);
}

void overview_put_annotations(struct json_writer *w, struct labels annotations)
{
    size_t left = OVERVIEW_TEXTS_MAX;

    json_key_object(w, "annotations");
    LABELS_EACH (&annotations, it) {
        size_t n = it->name.n + (it->value.n < OVERVIEW_TEXT_MAX ? it->value.n : OVERVIEW_TEXT_MAX);

        if (n > left)
            continue;
        left -= n;
        json_key_str(w, it->name);
        add_text(w, it->value, OVERVIEW_TEXT_MAX);
    }
    json_close_object(w);
}

void overview_add_silence(struct json_writer *w, const struct silence *s)
{
    json_open_object(w);
    json_put_str(w, "id", s->id);
    json_key(w, "created_by");
    add_text(w, s->created_by, OVERVIEW_COMPLETION_BYTES);
    json_key(w, "comment");
    add_text(w, s->comment, OVERVIEW_COMPLETION_BYTES);
    json_put_time(w, "ends_at", s->ends_wall_ms);
    json_close_object(w);
}

struct limits {
    size_t each;   /* limit on alerts per group */
    size_t alerts; /* number of alerts that the response may still include */
    size_t until;  /* response size at which the current group must end */
};

static void add_group(struct overview *o, const struct overview_source *s, struct overview_group *g,
                      struct limits *limits, struct now now, struct json_writer *w)
{
    if (!s->open_group(s->arg, &o->query, g, w))
        return;
    json_put_u64(w, "alerts", g->alerts);
    json_put_u64(w, "active", g->active);
    if (o->query.local)
        JSON_PUT(w, KV("local", g->local), KV("omitted", g->omitted));
    json_put_str(w, "severity", str_from(overview_severity(&g->best)));
    json_key_array(w, "shown");
    overview_sort(&g->picks);
    for (size_t k = 0; k < g->picks.n && k < limits->each; k++) {
        if (limits->alerts == 0 || w->out->n >= limits->until)
            break;
        limits->alerts -= s->write_alert(s->arg, g->picks.v[k].ref, now, w);
    }
    json_close_array(w);
    json_close_object(w);
}

static void add_groups(struct overview *o, const struct overview_source *s, struct now now,
                       struct json_writer *w)
{
    struct overview_picks best = overview_best(&o->tally, o->query.groups);
    struct limits limits = {.each = overview_alerts_per_group(&o->query, best.n),
                            .alerts = OVERVIEW_ALERTS_MAX};

    json_put_u64(w, "alerts", o->tally.alerts);
    json_put_u64(w, "active", o->tally.active);
    if (o->query.local)
        json_put_u64(w, "local", o->tally.local);
    if (o->query.words_n > 0)
        json_put_bool(w, "searched", true);
    json_put_u64(w, "matching_groups", o->tally.n);
    json_key_array(w, "groups");
    for (size_t i = 0; i < best.n && w->out->n < OVERVIEW_BYTES_MAX; i++) {
        /* Each group gets an equal share of the remaining space, so that long texts in one group do
         * not crowd out the others. */
        limits.until = w->out->n + (OVERVIEW_BYTES_MAX - w->out->n) / (best.n - i);
        add_group(o, s, &o->tally.v[best.v[i].ref.v[1]], &limits, now, w);
    }
    json_close_array(w);
}

static void add_completions(struct overview *o, struct json_writer *w)
{
    struct overview_picks best = overview_best(&o->tally, OVERVIEW_COMPLETIONS_MAX);

    json_key_array(w, o->query.name.n > 0 ? "values" : "names");
    for (size_t i = 0; i < best.n; i++) {
        const struct overview_group *g = &o->tally.v[best.v[i].ref.v[1]];

        /* this and all later entries lack the typed substring */
        if (g->best.ref.v[0] == OVERVIEW_NO_MATCH)
            break;
        JSON_OBJECT(w, KV("text", g->text), KV("alerts", g->alerts));
    }
    json_close_array(w);
}

void overview_write_response(struct overview *o, const struct overview_source *s, struct now now,
                             struct buf *b)
{
    struct json_writer w = {.out = b};

    json_open_object(&w);
    json_put_u64(&w, "v", 1);
    if (o->query.is_completion)
        add_completions(o, &w);
    else
        add_groups(o, s, now, &w);
    json_close_object(&w);
}
