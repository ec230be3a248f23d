#include "common/core/model/user_copy.h"

const struct user *user_copy(struct arena *a, const struct user *u)
{
    struct user *ret;

    if (u == NULL)
        return NULL;
    ret = ARENA_NEW(a, struct user);
    ret->name = arena_str(a, u->name);
    ret->contacts = labels_copy(a, u->contacts);
    ret->time_zone = arena_str(a, u->time_zone);
    ret->full_name = arena_str(a, u->full_name);
    return ret;
}
