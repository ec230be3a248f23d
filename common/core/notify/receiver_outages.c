#include "common/core/notify/receiver_outages.h"

#include <stdlib.h>

static struct outage *find(const struct outages *o, struct str entry)
{
    struct outage *x;

    HASH_FIND(hh, o->all, entry.p, entry.n, x);
    return x;
}

const struct outage *outages_find(const struct outages *o, struct str entry)
{
    return find(o, entry);
}

struct str outage_recipient(const struct outage *o)
{
    const char *slash = memrchr(o->entry.p, '/', o->entry.n);

    return str_sub(o->entry, 0, slash != NULL ? (size_t)(slash - o->entry.p) : 0);
}

static void drop(struct outages *o, struct outage *x)
{
    HASH_DEL(o->all, x);
    free(x);
}

void outages_clear(struct outages *o)
{
    while (o->all != NULL)
        drop(o, o->all);
}

void outages_failed(struct outages *o, struct str entry, const char *error, struct now now)
{
    struct outage *x = find(o, entry);

    if (x == NULL) {
        char *name;

        x = xcalloc(1, sizeof(*x) + entry.n);
        name = (char *)(x + 1);
        memcpy(name, entry.p, entry.n);
        x->entry = (struct str){.p = name, .n = entry.n};
        x->first_mono_ms = now.mono_ms;
        HASH_ADD_KEYPTR(hh, o->all, name, entry.n, x);
    }
    x->n++;
    x->last_mono_ms = now.mono_ms;
    (void)snprintf(x->error, sizeof(x->error), "%s", error);
}

void outages_recovered(struct outages *o, struct str entry)
{
    struct outage *x = find(o, entry);

    if (x != NULL)
        drop(o, x);
}
