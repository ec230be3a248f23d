#include "edge/core/uplink/orphaned_alerts.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/core/escalation/stale_state.h"
#include "common/core/model/labels_json.h"

void orphaned_alerts_clear(struct orphaned_alerts *o)
{
    arena_free(o->arena);
    *o = (struct orphaned_alerts){.hash = o->hash};
}

void orphaned_alerts_read(struct orphaned_alerts *o, const struct json_view *response,
                          int64_t asked_mono_ms)
{
    const struct json_view *list = NULL;

    orphaned_alerts_clear(o);
    if (JSON_GET(response, NULL, INTO_ARRAY("orphaned", &list)) < 0 || list == NULL) {
        o->hash = 0;
        return;
    }
    o->arena = arena_new(0);
    o->v = ARENA_ARRAY(o->arena, struct orphaned_alert, ORPHANED_ALERTS_MAX);
    JSON_VIEW_EACH (list, it) {
        struct orphaned_alert a = {0};
        const struct json_view *labels = NULL;
        struct str fp = STR_EMPTY;
        int64_t ago_ms = -1;

        if (o->n < ORPHANED_ALERTS_MAX && json_view_is(it, JSON_OBJECT) &&
            JSON_GET(it, NULL, INTO("fp", &fp), INTO("ended_ago_ms", &ago_ms),
                     INTO_OBJECT("labels", &labels)) == 0 &&
            labels != NULL && str_to_hex_u64(fp, &a.fp) &&
            labels_read_view(labels, o->arena, &a.labels)) {
            a.labels = labels_copy(o->arena, a.labels); /* The list outlives the response. */
            a.ended_mono_ms = ago_ms >= 0 && ago_ms < INT64_MAX / 2 ? asked_mono_ms - ago_ms : 0;
            o->v[o->n++] = a;
        }
    }
}

int64_t orphaned_alerts_next_ms(const struct orphaned_alerts *o)
{
    return o->n > 0 ? o->check_mono_ms : TIME_NEVER;
}

bool orphaned_alerts_check(struct orphaned_alerts *o, orphan_check_fn check, void *arg,
                           struct now now, struct out *out)
{
    uint64_t before = o->hash;

    if (now.mono_ms < orphaned_alerts_next_ms(o))
        return false;
    o->check_mono_ms = now.mono_ms + MS_PER_S;
    o->hash = 0;
    for (struct orphaned_alert *a = o->v; a < o->v + o->n; a++) {
        check(a, now, out, arg);
        if (a->silenced_until_wall_ms != 0 || a->resolved_mono_ms != 0)
            o->hash += hash_mix(a->fp, (uint64_t)(a->silenced_until_wall_ms ^ a->resolved_mono_ms));
    }
    return o->hash != before;
}

void orphaned_alerts_write(const struct orphaned_alerts *o, struct now now, struct json_writer *w)
{
    if (o->n == 0)
        return;
    json_key_array(w, "orphaned");
    for (const struct orphaned_alert *a = o->v; a < o->v + o->n; a++)
        JSON_OBJECT(w, KV_HEX("fp", a->fp),
                    KV("silenced_ms", max_i64(0, a->silenced_until_wall_ms - now.wall_ms)),
                    KV("resolved_ago_ms",
                       a->resolved_mono_ms != 0 ? now.mono_ms - a->resolved_mono_ms : -1));
    json_close_array(w);
}
