#include "common/core/alerts/indexed_labels.h"

#include "common/base/hash.h"

#include <stdlib.h>

#define BATCH_SIZE 64
#define SCAN_DONE 1 /* value of the scan cursor once all alerts have been indexed */

struct name {
    char text[INDEXED_LABEL_NAME_MAX];
    size_t n;
    uint64_t hash;
    size_t alerts_n; /* number of alerts indexed under this name */
    size_t place;    /* alert_blocks_next cursor; the alerts that it has passed are indexed */
};

struct indexed_labels {
    const struct alert_blocks *blocks;
    struct alert_index *index;
    struct name names[INDEXED_LABELS_MAX]; /* names[0] is alertname */
    /* Number of names, and how many at the start of the array are completely indexed. */
    size_t names_n, complete_n;
};

static struct name *name_add(struct indexed_labels *l, struct str text)
{
    struct name *name = &l->names[l->names_n++];

    *name = (struct name){.n = text.n, .hash = xxh64(text.p, text.n, 0)};
    (void)bytes_put(name->text, text);
    return name;
}

struct indexed_labels *indexed_labels_new(const struct alert_blocks *blocks,
                                          alert_index_known known, void *arg)
{
    struct indexed_labels *l = xcalloc(1, sizeof(*l));

    l->blocks = blocks;
    l->index = alert_index_new(known, arg);
    name_add(l, STR("alertname"))->place = SCAN_DONE;
    l->complete_n = 1;
    return l;
}

void indexed_labels_free(struct indexed_labels *l)
{
    alert_index_free(l->index);
    free(l);
}

static uint64_t pair_hash(const struct name *name, struct str value)
{
    return xxh64(value.p, value.n, name->hash);
}

static void update_index(struct indexed_labels *l, struct name *name, const struct alert *a,
                         bool added)
{
    struct str value = alert_label(a, (struct str){name->text, name->n});

    if (value.n == 0)
        return;
    if (added) {
        alert_index_add(l->index, pair_hash(name, value), a->fp);
        name->alerts_n++;
    } else {
        alert_index_remove(l->index, pair_hash(name, value), a->fp);
        name->alerts_n--;
    }
}

void indexed_labels_update(struct indexed_labels *l, const struct alert *a, bool added)
{
    for (size_t i = 0; i < l->names_n; i++) {
        if (alert_blocks_passed(l->names[i].place, a))
            update_index(l, &l->names[i], a, added);
    }
}

/* Indexes a slice of alerts under the name that has been waiting longest. */
static void index_slice(struct indexed_labels *l)
{
    struct name *name = &l->names[l->complete_n];
    struct alert *v[BATCH_SIZE];

    for (size_t done = 0; done < INDEXED_LABELS_SLICE && name->place != SCAN_DONE;
         done += BATCH_SIZE) {
        size_t n = alert_blocks_next(l->blocks, &name->place, v, BATCH_SIZE);

        for (size_t i = 0; i < n; i++)
            __builtin_prefetch(v[i]->text);
        for (size_t i = 0; i < n; i++)
            update_index(l, name, v[i], true);
    }
    l->complete_n += name->place == SCAN_DONE;
}

bool indexed_labels_build_slice(struct indexed_labels *l)
{
    if (l->complete_n < l->names_n)
        index_slice(l);
    return l->complete_n < l->names_n;
}

/* Evicts names that no alert has, such as typos, so that they do not use up the limit. */
static void evict_unused(struct indexed_labels *l)
{
    for (size_t i = l->complete_n; i-- > 1;) {
        if (l->names[i].alerts_n > 0)
            continue;
        memmove(&l->names[i], &l->names[i + 1], (--l->names_n - i) * sizeof(l->names[0]));
        l->complete_n--;
    }
}

bool indexed_labels_find(struct indexed_labels *l, struct str name, struct str value,
                         const uint64_t **ret, size_t *ret_n)
{
    size_t i = 0;

    while (i < l->names_n && !str_eq((struct str){l->names[i].text, l->names[i].n}, name))
        i++;
    if (i < l->names_n)
        return i < l->complete_n &&
               alert_index_find(l->index, pair_hash(&l->names[i], value), ret, ret_n);
    if (l->names_n == INDEXED_LABELS_MAX)
        evict_unused(l);
    if (l->names_n < INDEXED_LABELS_MAX && name.n <= INDEXED_LABEL_NAME_MAX)
        (void)name_add(l, name);
    return false;
}

size_t indexed_labels_bytes(const struct indexed_labels *l)
{
    return alert_index_bytes(l->index);
}
