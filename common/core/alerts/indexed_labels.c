#include "common/core/alerts/indexed_labels.h"

#include "common/base/hash.h"

#include <stdlib.h>

#define AT_ONCE 64
#define WHOLE 1 /* value of the scan cursor once all alerts have been indexed */

struct name {
    char text[ALERT_LOOKUP_NAME_MAX];
    size_t n;
    uint64_t hash;
    size_t alerts_n; /* number of alerts indexed under this name */
    size_t place;    /* alert_blocks_next cursor; the alerts that it has passed are indexed */
};

struct alert_lookup {
    const struct alert_blocks *blocks;
    struct alert_index *index;
    struct name names[ALERT_LOOKUP_NAMES_MAX]; /* names[0] is alertname */
    /* Number of names, and how many at the start of the array are completely indexed. */
    size_t names_n, whole_n;
};

static struct name *name_add(struct alert_lookup *l, struct str text)
{
    struct name *name = &l->names[l->names_n++];

    *name = (struct name){.n = text.n, .hash = xxh64(text.p, text.n, 0)};
    (void)bytes_put(name->text, text);
    return name;
}

struct alert_lookup *alert_lookup_new(const struct alert_blocks *blocks, alert_index_known known,
                                      void *arg)
{
    struct alert_lookup *l = xcalloc(1, sizeof(*l));

    l->blocks = blocks;
    l->index = alert_index_new(known, arg);
    name_add(l, STR("alertname"))->place = WHOLE;
    l->whole_n = 1;
    return l;
}

void alert_lookup_free(struct alert_lookup *l)
{
    alert_index_free(l->index);
    free(l);
}

static uint64_t pair_hash(const struct name *name, struct str value)
{
    return xxh64(value.p, value.n, name->hash);
}

static void file(struct alert_lookup *l, struct name *name, const struct alert *a, bool comes)
{
    struct str value = alert_label(a, (struct str){name->text, name->n});

    if (value.n == 0)
        return;
    if (comes) {
        alert_index_add(l->index, pair_hash(name, value), a->fp);
        name->alerts_n++;
    } else {
        alert_index_remove(l->index, pair_hash(name, value), a->fp);
        name->alerts_n--;
    }
}

void alert_lookup_change(struct alert_lookup *l, const struct alert *a, bool comes)
{
    for (size_t i = 0; i < l->names_n; i++) {
        if (alert_blocks_passed(l->names[i].place, a))
            file(l, &l->names[i], a, comes);
    }
}

/* Indexes a slice of alerts under the name that has been waiting longest. */
static void file_slice(struct alert_lookup *l)
{
    struct name *name = &l->names[l->whole_n];
    struct alert *v[AT_ONCE];

    for (size_t done = 0; done < ALERT_LOOKUP_SLICE && name->place != WHOLE; done += AT_ONCE) {
        size_t n = alert_blocks_next(l->blocks, &name->place, v, AT_ONCE);

        for (size_t i = 0; i < n; i++)
            __builtin_prefetch(v[i]->text);
        for (size_t i = 0; i < n; i++)
            file(l, name, v[i], true);
    }
    l->whole_n += name->place == WHOLE;
}

bool alert_lookup_more(struct alert_lookup *l)
{
    if (l->whole_n < l->names_n)
        file_slice(l);
    return l->whole_n < l->names_n;
}

/* Evicts names that no alert has, such as typos, so that they do not use up the limit. */
static void forget_unused(struct alert_lookup *l)
{
    for (size_t i = l->whole_n; i-- > 1;) {
        if (l->names[i].alerts_n > 0)
            continue;
        memmove(&l->names[i], &l->names[i + 1], (--l->names_n - i) * sizeof(l->names[0]));
        l->whole_n--;
    }
}

bool alert_lookup_find(struct alert_lookup *l, struct str name, struct str value,
                       const uint64_t **ret, size_t *ret_n)
{
    size_t i = 0;

    while (i < l->names_n && !str_eq((struct str){l->names[i].text, l->names[i].n}, name))
        i++;
    if (i < l->names_n)
        return i < l->whole_n &&
               alert_index_find(l->index, pair_hash(&l->names[i], value), ret, ret_n);
    if (l->names_n == ALERT_LOOKUP_NAMES_MAX)
        forget_unused(l);
    if (l->names_n < ALERT_LOOKUP_NAMES_MAX && name.n <= ALERT_LOOKUP_NAME_MAX)
        (void)name_add(l, name);
    return false;
}

size_t alert_lookup_bytes(const struct alert_lookup *l)
{
    return alert_index_bytes(l->index);
}
