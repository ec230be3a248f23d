#include "global/core/config/people_set.h"

#include "global/core/config/display_name.h"
#include "global/core/config/people.h"

#include <assert.h>

void people_set_add(struct people_set *s, const struct person *p)
{
    if (people_set_has(s, p))
        return;
    assert(s->n < PEOPLE_SET_MAX);
    s->v[s->n++] = p;
}

bool people_set_has(const struct people_set *s, const struct person *p)
{
    for (size_t i = 0; i < s->n; i++) {
        if (s->v[i] == p || str_eq(s->v[i]->user.name, p->user.name))
            return true;
    }
    return false;
}

bool people_set_equal(const struct people_set *a, const struct people_set *b)
{
    return a->n == b->n && people_set_minus(a, b).n == 0;
}

struct people_set people_set_minus(const struct people_set *a, const struct people_set *b)
{
    struct people_set ret = {.n = 0};

    for (size_t i = 0; i < a->n; i++) {
        if (!people_set_has(b, a->v[i]))
            ret.v[ret.n++] = a->v[i];
    }
    return ret;
}

struct str people_set_names(const struct people_set *s, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < s->n; i++) {
        if (i > 0)
            buf_add_str(&b, i + 1 < s->n ? STR(", ") : STR(" and "));
        buf_add_str(&b, person_display_name(s->v[i]));
    }
    return buf_take(&b, a);
}
