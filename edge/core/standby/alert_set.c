#include "edge/core/standby/alert_set.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/alerts/alerts.h"
#include "edge/core/standby/standby_internal.h"

/* Maximum number of alerts per set. Further alerts may be paged as if they were new. */
#define NAMES_MAX 200

static uint64_t name_of(const struct alert *a)
{
    return standby_name_of(a->fp, a->starts_wall_ms);
}

static struct standby_name *find(const struct standby_names *l, uint64_t name, bool alert)
{
    VEC_EACH (l, struct standby_name, n) {
        if (n->name == name && n->alert == alert)
            return n;
    }
    return NULL;
}

static bool add(struct standby_names *l, uint64_t name, bool alert, int64_t heard_mono_ms)
{
    size_t same = 0;

    VEC_EACH (l, struct standby_name, n)
        same += n->alert == alert;
    if (same >= NAMES_MAX || find(l, name, alert) != NULL)
        return false;
    *VEC_PUSH(l) = (struct standby_name){.name = name,
                                         .alert = alert,
                                         .heard_mono_ms = heard_mono_ms,
                                         .since_mono_ms = STANDBY_LONG_AGO};
    return true;
}

bool standby_names_add(struct standby_names *l, const struct alert *a, struct now now)
{
    (void)add(l, a->fp, true, now.mono_ms);
    return add(l, name_of(a), false, now.mono_ms);
}

/* A sender may reuse the start time when an alert fires again, which gives the same firing ID. Each
 * entry is therefore bound to the first firing that matches it, and does not match later ones. */
bool standby_names_have(struct standby_names *l, const struct alert *a, int64_t since_mono_ms)
{
    struct standby_name *n = l->n > 0 ? find(l, name_of(a), false) : NULL;

    if (n == NULL)
        return false;
    if (n->since_mono_ms == STANDBY_LONG_AGO &&
        since_mono_ms <= n->heard_mono_ms + STANDBY_REPEATED_MS)
        n->since_mono_ms = since_mono_ms;
    if (n->since_mono_ms != since_mono_ms)
        return false;
    (void)add(l, a->fp, true, n->heard_mono_ms);
    return true;
}

bool standby_names_have_again(const struct standby_names *l, const struct alert *a)
{
    return find(l, a->fp, true) != NULL;
}

void standby_names_forget_again(struct standby_names *l)
{
    size_t n = 0;

    VEC_EACH (l, struct standby_name, it) {
        if (!it->alert)
            l->v[n++] = *it;
    }
    l->n = n;
}

void standby_names_write(struct json_writer *w, const char *key, const struct standby_names *l)
{
    json_key_array(w, key);
    VEC_EACH (l, struct standby_name, n) {
        if (!n->alert)
            json_add_hex(w, n->name);
    }
    json_close_array(w);
}

bool standby_names_take(struct standby_names *l, struct json_object *o, const char *key,
                        struct now now)
{
    struct json_object *list = NULL;
    bool news = false;

    if (json_get_array(o, key, &list, NULL) < 0)
        return false;
    JSON_EACH (list, it) {
        uint64_t name;

        if (json_object_is_type(it.o, json_type_string) && str_to_hex_u64(json_str(it.o), &name))
            news |= add(l, name, false, now.mono_ms);
    }
    return news;
}
