#include "common/core/api/mute_status_cache.h"

/* Limit on the alerts that are looked up for one change. Above it, invalidating all alerts is just
 * as fast. */
#define INVALIDATE_MAX 4096

/* Finds the shortest index list that contains all alerts with the labels `l`. Returns false if no
 * list is short enough. */
static bool find_affected(const struct alerts *alerts, struct labels l, const uint64_t **ret,
                          size_t *ret_n)
{
    const uint64_t *v;
    size_t n;

    *ret_n = INVALIDATE_MAX + 1;
    LABELS_EACH (&l, it) {
        if (it->value.n > 0 && alerts_with_label(alerts, it->name, it->value, &v, &n) &&
            n < *ret_n) {
            *ret = v;
            *ret_n = n;
        }
    }
    return *ret_n <= INVALIDATE_MAX;
}

/* Invalidates the cache of the alerts that one inhibition change may affect. Returns false if they
 * cannot be determined, in which case any alert may be affected. */
static bool invalidate_affected(const struct alerts *alerts, const struct inhibit *inhibit,
                                uint64_t change)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const uint64_t *v = NULL;
    struct labels l;
    size_t n = 0;
    bool known = inhibit_changed(inhibit, change, scratch, &l) && find_affected(alerts, l, &v, &n);

    for (size_t i = 0; known && i < n; i++) {
        struct alert *a = alerts_find(alerts, v[i]);

        if (a != NULL)
            a->muting_generation = 0;
    }
    return known;
}

void alert_muting_renew(struct alert_muting *m, const struct alerts *alerts,
                        const struct inhibit *inhibit, uint64_t version)
{
    uint64_t changes = inhibit_changes(inhibit);
    bool known = m->generation != 0 && m->version == version &&
                 changes - m->inhibitions <= INHIBIT_CHANGES_KEPT;

    for (uint64_t n = m->inhibitions; known && n < changes; n++)
        known = invalidate_affected(alerts, inhibit, n);
    m->version = version;
    m->inhibitions = changes;
    if (known)
        return;
    m->generation++;
    m->generation += m->generation == 0;
}
