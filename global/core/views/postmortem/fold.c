/* Folds similar events into lines, and describes each line. */
#include "common/base/arrays.h"
#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "global/core/views/incidents/event_text.h"
#include "global/core/views/postmortem/postmortem.h"

#include <stdlib.h>

#define NAMES_LISTED 3
#define TITLES_LISTED 1

static struct str title_of(const struct postmortem_event *e)
{
    return e->incident != NULL ? e->incident->title : STR_EMPTY;
}

static struct str site_of(const struct postmortem_event *e)
{
    return e->site;
}

/* Lists the first distinct values of a field, as in "fra1, ams1, lon1 and 2 more". */
static struct str list_values(const struct postmortem *p, const struct postmortem_line *line,
                              struct str (*field)(const struct postmortem_event *), size_t most)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct str *all = ARENA_ARRAY(scratch, struct str, line->n);
    struct str *listed = ARENA_ARRAY(scratch, struct str, most);
    struct buf b CLEARED = BUF_EMPTY;
    struct short_list list = {.out = &b, .max = most};
    size_t all_n = 0, distinct = 1;

    for (size_t n = 0; n < line->n; n++) {
        struct str value = field(line->events[n]);

        if (value.n == 0)
            continue;
        all[all_n++] = value;
        if (list.n == most || str_is_among(value, listed, list.n))
            continue;
        listed[list.n] = value;
        short_list_add(&list, value);
    }
    if (all_n == 0)
        return STR_EMPTY;
    qsort(all, all_n, sizeof(*all), order_by_str);
    for (size_t n = 1; n < all_n; n++)
        distinct += !str_eq(all[n - 1], all[n]);
    short_list_add_suffix(&b, distinct, list.n);
    return arena_str(p->request->arena, buf_str(&b));
}

struct postmortem_line postmortem_line_of(const struct postmortem *p,
                                          const struct postmortem_event *const *events, size_t n)
{
    const struct postmortem_event *first = events[0];
    struct postmortem_line line = {.events = events, .n = n, .incident = first->incident};
    struct buf text CLEARED = BUF_EMPTY;

    event_add_details(&text, first->what, first->text);
    for (size_t k = 1; k < n; k++) {
        if (events[k]->incident != first->incident)
            line.incident = NULL;
        if (!str_eq(events[k]->text, first->text))
            buf_reset(&text);
    }
    line.label = first->is_escalation ? STR("escalation")
                 : first->on_standby  ? STR("paged on standby")
                                      : event_label(first->what);
    line.title = list_values(p, &line, title_of, TITLES_LISTED);
    line.site = list_values(p, &line, site_of, NAMES_LISTED);
    line.who = list_values(p, &line, postmortem_person, NAMES_LISTED);
    line.text = arena_str(p->request->arena, buf_str(&text));
    return line;
}

static bool may_have_comment(const struct postmortem_event *e)
{
    return e->kind == POSTMORTEM_NOTE || e->kind == POSTMORTEM_ANSWER ||
           e->kind == POSTMORTEM_REQUEST || e->kind == POSTMORTEM_RESOLVED;
}

/* Returns 0 for similar events. Folding never hides a user's comment. */
static int compare_content(const struct postmortem_event *a, const struct postmortem_event *b)
{
    if (!str_eq(a->what, b->what))
        return str_cmp(a->what, b->what);
    if (a->on_standby != b->on_standby)
        return COMPARE(a->on_standby, b->on_standby);
    if (a->is_escalation != b->is_escalation)
        return COMPARE(a->is_escalation, b->is_escalation);
    return may_have_comment(a) ? str_cmp(a->text, b->text) : 0;
}

static int by_content_and_time(const void *left, const void *right)
{
    const struct postmortem_event *a = *(const struct postmortem_event *const *)left;
    const struct postmortem_event *b = *(const struct postmortem_event *const *)right;
    int order = compare_content(a, b);

    return order != 0 ? order : COMPARE(a, b);
}

static int by_first_event(const void *left, const void *right)
{
    const struct postmortem_line *a = left, *b = right;

    if (a->events[0] != b->events[0])
        return COMPARE(a->events[0], b->events[0]);
    return str_cmp(a->label, b->label);
}

void postmortem_fold(const struct postmortem *p, bool (*includes)(const struct postmortem_event *),
                     int64_t pause_ms, struct postmortem_lines *lines)
{
    struct arena *a = p->request->arena;
    const struct postmortem_event **v =
        ARENA_ARRAY(a, const struct postmortem_event *, p->events.n + 1);
    size_t n = 0;

    VEC_EACH (&p->events, const struct postmortem_event, e) {
        if (includes == NULL || includes(e))
            v[n++] = e;
    }
    qsort((void *)v, n, sizeof(const struct postmortem_event *), by_content_and_time);
    for (size_t from = 0, to = 1; from < n; from = to++) {
        while (to < n && compare_content(v[from], v[to]) == 0 &&
               v[to]->at_wall_ms - v[to - 1]->at_wall_ms <= pause_ms)
            to++;
        *ARENA_PUSH(a, lines) = postmortem_line_of(p, v + from, to - from);
    }
    if (lines->n > 0)
        qsort(lines->v, lines->n, sizeof(*lines->v), by_first_event);
}
