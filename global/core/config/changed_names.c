#include "global/core/config/changed_names.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "global/core/config/config.h"

static void add_receivers(struct changed_names *ret, const struct receivers *a,
                          const struct receivers *b)
{
    for (size_t i = 0, k = 0; i < a->n || k < b->n;) {
        int order = i == a->n   ? 1
                    : k == b->n ? -1
                                : str_cmp(a->by_name[i]->name, b->by_name[k]->name);

        if (order != 0 || a->by_name[i]->settings_hash != b->by_name[k]->settings_hash)
            *VEC_PUSH(ret) = (order <= 0 ? a->by_name[i] : b->by_name[k])->name;
        i += order <= 0;
        k += order >= 0;
    }
}

static void add_users(struct changed_names *ret, const struct global_config *a,
                      const struct global_config *b)
{
    for (size_t i = 0, k = 0; i < a->users_n || k < b->users_n;) {
        int order = i == a->users_n ? 1
                    : k == b->users_n
                        ? -1
                        : str_cmp(a->users_by_name[i]->user.name, b->users_by_name[k]->user.name);

        if (order != 0)
            *VEC_PUSH(ret) = (order < 0 ? a->users_by_name[i] : b->users_by_name[k])->user.name;
        i += order <= 0;
        k += order >= 0;
    }
}

struct changed_names changed_names_between(const struct global_config *a,
                                           const struct global_config *b)
{
    struct changed_names ret = {.n = 0};

    add_receivers(&ret, &a->receivers, &b->receivers);
    add_users(&ret, a, b);
    if (ret.n > 1)
        qsort(ret.v, ret.n, sizeof(*ret.v), order_by_str);
    return ret;
}

static bool has(const struct changed_names *names, struct str name)
{
    return names->n > 0 && bsearch(&name, names->v, names->n, sizeof(name), order_by_str) != NULL;
}

bool changed_names_affect(const struct changed_names *names, struct str target)
{
    size_t slash = str_find_char(target, '/');

    return has(names, target) ||
           (slash < target.n && (has(names, str_sub(target, 0, slash)) ||
                                 has(names, str_sub(target, slash + 1, target.n))));
}
