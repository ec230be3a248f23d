/* Finds the labels of inhibiting alerts for "tocsinctl explain". A global node records only the
 * fingerprint that the inhibiting alert has at its edge, and the history cannot be queried by
 * fingerprint. The edge's inhibition rules therefore provide the matchers for the search. */
#include "common/base/vec.h"
#include "common/cli/history/explain_facts.h"
#include "common/cli/lib/json_labels.h"
#include "common/core/config/am_config.h"

#define READ_MAX 1000
#define LINES_MAX 10 /* Maximum number of inhibitions to look up for one alert, newest first. */

/* Returns a query for the alerts that can inhibit `target` through the rule. It ignores the site
 * label in `equal`, because the global tier may have added that label to `target`. */
static struct history_request sources_query(const struct inhibit_rule *r, struct labels target,
                                            struct arena *a)
{
    const char **filters = ARENA_ARRAY(a, const char *, r->source.n + r->equal_n + 1);
    size_t n = 0;

    for (size_t i = 0; i < r->source.n; i++)
        filters[n++] = filter_of(&r->source.v[i], a);
    for (size_t i = 0; i < r->equal_n; i++) {
        struct matcher m = {
            .op = MATCH_EQ, .name = r->equal[i], .value = labels_get(target, r->equal[i])};

        if (!str_eq_c(m.name, "site"))
            filters[n++] = filter_of(&m, a);
    }
    return (struct history_request){.filters = filters, .filters_n = n, .limit = READ_MAX};
}

/* Returns the labels of the alert that has the fingerprint `fp` at its edge, or NULL. An alert from
 * another site is only in the history of the global nodes, which add the site label. */
static struct json_object *find_labels(struct json_object *alerts, struct str fp, struct arena *a)
{
    uint64_t wanted = 0;

    if (!str_to_hex_u64(fp, &wanted))
        return NULL;
    json_object_object_foreach(alerts, key, labels)
    {
        struct labels l = {0};

        if (str_eq_c(fp, key) ||
            (labels_read_json(labels, a, &l) &&
             labels_fingerprint(labels_with(a, l, STR("site"), STR_EMPTY)) == wanted))
            return labels;
    }
    return NULL;
}

/* Searches the history and then the edge's firing alerts, because an alert can outlive its history.
 */
static void search(const struct explain_context *s, const struct history_request *q, struct str fp)
{
    struct merged_history found = {0};
    struct json_object *labels = NULL;

    if (history_sources_query(s->history_sources, q, &found, NULL) == 0)
        labels = find_labels(found.alerts, fp, s->arena);
    if (labels == NULL && explain_add_current_alerts(s, q, &found))
        labels = find_labels(found.alerts, fp, s->arena);
    if (labels != NULL)
        (void)json_object_object_add(s->history->alerts, fp.p, json_object_get(labels));
    merged_history_clear(&found);
}

static void find_inhibitor(const struct explain_context *s, const struct firing *f,
                           struct json_object *line)
{
    const struct inhibit_rules *rules = &s->history_sources->config->inhibit;
    struct str cause = am_text_of(line, "cause");
    struct str fp = arena_str(s->arena, str_sub(cause, str_find_char(cause, ':') + 1, cause.n));

    for (size_t i = 0; i < rules->n && !json_object_object_get_ex(s->history->alerts, fp.p, NULL);
         i++) {
        struct history_request q;

        if (rules->v[i].never || !matchers_match(&rules->v[i].target, f->labels))
            continue;
        q = sources_query(&rules->v[i], f->labels, s->arena);
        q.until_wall_ms = s->at_ms;
        search(s, &q, fp);
    }
}

void explain_find_inhibitors(const struct explain_context *s, const struct firing *f)
{
    int n = 0;

    if (s->history_sources->config == NULL)
        return;
    VEC_EACH (&f->lines, struct json_object *const, line) {
        if (line_is(*line, "muted") && str_eq_c(am_text_of(*line, "by"), "inhibition") &&
            n++ < LINES_MAX)
            find_inhibitor(s, f, *line);
    }
}
