#include "edge/core/standby/alert_set.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "edge/core/standby/standby_internal.h"

static struct standby_alert_entry *find(const struct standby_alert_set *l, uint64_t id)
{
    VEC_EACH (l, struct standby_alert_entry, n) {
        if (n->id == id)
            return n;
    }
    return NULL;
}

bool standby_alert_set_add(struct standby_alert_set *l, uint64_t firing_id, struct now now)
{
    if (l->n >= STANDBY_ALERT_SET_MAX || find(l, firing_id) != NULL)
        return false;
    *VEC_PUSH(l) = (struct standby_alert_entry){
        .id = firing_id, .added_mono_ms = now.mono_ms, .since_mono_ms = STANDBY_LONG_AGO};
    return true;
}

bool standby_alert_set_remove(struct standby_alert_set *l, uint64_t firing_id)
{
    const struct standby_alert_entry *n = find(l, firing_id);

    if (n != NULL)
        VEC_REMOVE(l, (size_t)(n - l->v));
    return n != NULL;
}

/* A sender may reuse the start time when an alert fires again, which gives the same firing ID. Each
 * entry is therefore bound to the first firing that matches it, and does not match later ones. */
bool standby_alert_set_has(struct standby_alert_set *l, uint64_t firing_id, int64_t since_mono_ms)
{
    struct standby_alert_entry *n = l->n > 0 ? find(l, firing_id) : NULL;

    if (n == NULL)
        return false;
    if (n->since_mono_ms == STANDBY_LONG_AGO &&
        since_mono_ms <= n->added_mono_ms + STANDBY_ALERT_RESEND_MS)
        n->since_mono_ms = since_mono_ms;
    return n->since_mono_ms == since_mono_ms;
}

void standby_alert_set_write(struct json_writer *w, const char *key,
                             const struct standby_alert_set *l)
{
    json_key_array(w, key);
    VEC_EACH (l, struct standby_alert_entry, n)
        json_add_hex(w, n->id);
    /* A global node takes an empty list for that of an old edge, and then compares times. */
    if (l->n == 0)
        json_add_hex(w, 0);
    json_close_array(w);
}

bool standby_alert_set_merge(struct standby_alert_set *l, const struct json_view *o,
                             const char *key, struct now now)
{
    const struct json_view *list = NULL;
    bool changed = false;

    if (JSON_GET(o, NULL, INTO_ARRAY(key, &list)) < 0)
        return false;
    JSON_VIEW_EACH (list, it) {
        uint64_t id;

        if (json_view_is(it, JSON_STRING) && str_to_hex_u64(it->text, &id))
            changed |= standby_alert_set_add(l, id, now);
    }
    return changed;
}

static int fp_cmp(const void *a, const void *b)
{
    return (*(const uint64_t *)a > *(const uint64_t *)b) -
           (*(const uint64_t *)a < *(const uint64_t *)b);
}

void standby_fingerprints_sort(struct standby_fingerprints *l)
{
    if (l->n > 0)
        qsort(l->v, l->n, sizeof(*l->v), fp_cmp);
}

bool standby_fingerprints_have(const struct standby_fingerprints *sorted, uint64_t fp)
{
    return sorted->n > 0 && bsearch(&fp, sorted->v, sorted->n, sizeof(fp), fp_cmp) != NULL;
}
