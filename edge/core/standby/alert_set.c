#include "edge/core/standby/alert_set.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "edge/core/standby/standby_internal.h"

static struct standby_alert_entry *find(const struct standby_alert_set *l, uint64_t id,
                                        bool any_firing)
{
    VEC_EACH (l, struct standby_alert_entry, n) {
        if (n->id == id && n->any_firing == any_firing)
            return n;
    }
    return NULL;
}

static bool add(struct standby_alert_set *l, uint64_t id, bool any_firing, int64_t added_mono_ms)
{
    size_t same = 0;

    VEC_EACH (l, struct standby_alert_entry, n)
        same += n->any_firing == any_firing;
    if (same >= STANDBY_ALERT_SET_MAX || find(l, id, any_firing) != NULL)
        return false;
    *VEC_PUSH(l) = (struct standby_alert_entry){.id = id,
                                                .any_firing = any_firing,
                                                .added_mono_ms = added_mono_ms,
                                                .since_mono_ms = STANDBY_LONG_AGO};
    return true;
}

bool standby_alert_set_add(struct standby_alert_set *l, const struct alert *a, struct now now)
{
    (void)add(l, a->fp, true, now.mono_ms);
    return add(l, standby_firing_id(a->fp, a->starts_wall_ms), false, now.mono_ms);
}

bool standby_alert_set_add_id(struct standby_alert_set *l, uint64_t firing_id, struct now now)
{
    return add(l, firing_id, false, now.mono_ms);
}

bool standby_alert_set_remove_id(struct standby_alert_set *l, uint64_t firing_id)
{
    const struct standby_alert_entry *n = find(l, firing_id, false);

    if (n != NULL)
        VEC_REMOVE(l, (size_t)(n - l->v));
    return n != NULL;
}

/* A sender may reuse the start time when an alert fires again, which gives the same firing ID. Each
 * entry is therefore bound to the first firing that matches it, and does not match later ones. */
bool standby_alert_set_has(struct standby_alert_set *l, const struct alert *a,
                           int64_t since_mono_ms)
{
    struct standby_alert_entry *n =
        l->n > 0 ? find(l, standby_firing_id(a->fp, a->starts_wall_ms), false) : NULL;

    if (n == NULL)
        return false;
    if (n->since_mono_ms == STANDBY_LONG_AGO &&
        since_mono_ms <= n->added_mono_ms + STANDBY_ALERT_RESEND_MS)
        n->since_mono_ms = since_mono_ms;
    if (n->since_mono_ms != since_mono_ms)
        return false;
    (void)add(l, a->fp, true, n->added_mono_ms);
    return true;
}

bool standby_alert_set_has_any_firing(const struct standby_alert_set *l, const struct alert *a)
{
    return find(l, a->fp, true) != NULL;
}

void standby_alert_set_drop_any_firing(struct standby_alert_set *l)
{
    size_t n = 0;

    VEC_EACH (l, struct standby_alert_entry, it) {
        if (!it->any_firing)
            l->v[n++] = *it;
    }
    l->n = n;
}

void standby_alert_set_write(struct json_writer *w, const char *key,
                             const struct standby_alert_set *l)
{
    size_t written = 0;

    json_key_array(w, key);
    VEC_EACH (l, struct standby_alert_entry, n) {
        if (!n->any_firing)
            json_add_hex(w, n->id);
        written += !n->any_firing;
    }
    /* A global node takes an empty list for that of an old edge, and then compares times. */
    if (written == 0)
        json_add_hex(w, 0);
    json_close_array(w);
}

bool standby_alert_set_merge(struct standby_alert_set *l, struct json_object *o, const char *key,
                             struct now now)
{
    struct json_object *list = NULL;
    bool changed = false;

    if (json_get_array(o, key, &list, NULL) < 0)
        return false;
    JSON_EACH (list, it) {
        uint64_t id;

        if (json_object_is_type(it.o, json_type_string) && str_to_hex_u64(json_str(it.o), &id))
            changed |= add(l, id, false, now.mono_ms);
    }
    return changed;
}
