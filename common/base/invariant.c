#include "common/base/invariant.h"

#include <stddef.h>

void violations_add(struct violations *v, const char *condition)
{
    v->total++;
    if (v->unlogged == NULL)
        v->unlogged = condition;
}
