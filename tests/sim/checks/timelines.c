/* Checks that after recovery all global nodes return the same timeline for each incident that has
 * been replicated between them. */
#include "tests/sim/checks/check.h"

/* Returns the first line of `a` that differs from `b`. */
static const char *first_different_line(const char *a, const char *b)
{
    const char *line = a;

    for (; *a != '\0' && *a == *b; a++, b++) {
        if (*a == '\n')
            line = a + 1;
    }
    return line;
}

/* Returns whether the timeline has a step or an acknowledgement, which causes the incident to be
 * replicated. Until then, each node shows only the events that it has seen itself. */
static bool was_replicated(const char *text)
{
    return strstr(text, "\"step\"") != NULL || strstr(text, "\"acknowledged\"") != NULL;
}

void check_timelines(struct sim *s)
{
    VEC_EACH (&s->h.timelines, const struct h_timeline, a) {
        for (const struct h_timeline *b = a + 1; b < s->h.timelines.v + s->h.timelines.n; b++) {
            if (strcmp(a->id, b->id) != 0 || strcmp(a->text, b->text) == 0 ||
                (!was_replicated(a->text) && !was_replicated(b->text)))
                continue;
            history_violation(s, s->now, "story", "%s tells of %s: %.300s; and %s: %.300s",
                              s->nodes[a->node].id, a->id, first_different_line(a->text, b->text),
                              s->nodes[b->node].id, first_different_line(b->text, a->text));
        }
    }
}
