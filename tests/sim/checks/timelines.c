/* An incident has one timeline: at rest all global nodes tell the same, once one of them has told
 * the others of it. */
#include "tests/sim/checks/check.h"

/* Where two texts part, from the beginning of that line. */
static const char *parting(const char *a, const char *b)
{
    const char *line = a;

    for (; *a != '\0' && *a == *b; a++, b++) {
        if (*a == '\n')
            line = a + 1;
    }
    return line;
}

/* Else each node tells what it has seen itself. */
static bool was_told(const char *text)
{
    return strstr(text, "\"step\"") != NULL || strstr(text, "\"acknowledged\"") != NULL;
}

void check_stories(struct sim *s)
{
    VEC_EACH (&s->h.stories, const struct h_story, a) {
        for (const struct h_story *b = a + 1; b < s->h.stories.v + s->h.stories.n; b++) {
            if (strcmp(a->id, b->id) != 0 || strcmp(a->text, b->text) == 0 ||
                (!was_told(a->text) && !was_told(b->text)))
                continue;
            history_violation(s, s->now, "story", "%s tells of %s: %.300s; and %s: %.300s",
                              s->nodes[a->node].id, a->id, parting(a->text, b->text),
                              s->nodes[b->node].id, parting(b->text, a->text));
        }
    }
}
