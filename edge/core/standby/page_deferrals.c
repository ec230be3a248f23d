#include "edge/core/standby/page_deferrals.h"

#include "common/base/json/json_fields.h"
#include "edge/core/standby/standby_internal.h"

#include <stdlib.h>

#define SEND_TIMES 2
#define DEFERRALS_PER_MESSAGE_MAX 500 /* Maximum number of incidents per message. */

static bool set_until(struct standby_incident *i, int64_t until_mono_ms)
{
    if (llabs(until_mono_ms - i->deferred_until_mono_ms) <= STANDBY_PROPAGATION_MS)
        return false;
    i->deferred_until_mono_ms = until_mono_ms;
    return true;
}

void standby_defer(struct standby *s, struct standby_incident *i, uint64_t firing_id,
                   int64_t due_mono_ms, struct now now)
{
    bool changed;

    REQUIRE(&s->violations, s->on);
    if (due_mono_ms <= now.mono_ms)
        return;
    changed = set_until(i, min_i64(due_mono_ms, now.mono_ms + STANDBY_DELAY_MAX_MS));
    if (!standby_alert_set_add(&i->deferred, firing_id, now) && !changed)
        return;
    i->deferral_sends = 0;
    s->gossip_pending = true;
}

/* ---- replication between edges ---- */

size_t standby_write_deferrals(struct standby *s, struct now now, struct json_writer *w)
{
    struct standby_incident *i;
    size_t n = 0;

    json_key_array(w, "held");
    TAILQ_FOREACH (i, &s->incidents, link) {
        if (i->deferred.n == 0 || i->deferral_sends >= SEND_TIMES ||
            i->deferred_until_mono_ms <= now.mono_ms)
            continue;
        if (n++ == DEFERRALS_PER_MESSAGE_MAX)
            break;
        i->deferral_sends++;
        json_open_object(w);
        JSON_PUT(w, KV("incident", (const char *)i->r.id), KV("title", i->title),
                 KV("for_ms", i->deferred_until_mono_ms - now.mono_ms));
        standby_alert_set_write(w, "alerts", &i->deferred);
        json_close_object(w);
    }
    json_close_array(w);
    return n;
}

void standby_merge_deferral(struct standby *s, const struct json_view *o, struct now now)
{
    struct str id = STR_EMPTY, title = STR_EMPTY;
    struct standby_incident *i;
    int64_t for_ms = 0;
    bool changed;

    if (!json_view_is(o, JSON_OBJECT) ||
        JSON_GET(o, NULL, INTO("incident", &id), INTO("title", &title), INTO("for_ms", &for_ms)) <
            0 ||
        !standby_id_valid(id))
        return;
    i = standby_add_incident(s, id, title);
    changed = set_until(i, now.mono_ms + clamp_i64(for_ms, 0, STANDBY_DELAY_MAX_MS));
    if (standby_alert_set_merge(&i->deferred, o, "alerts", now) || changed)
        s->reviewed_high = 0;
    /* Do not forward the deferral, because its sender sends it to all peers. */
    i->deferral_sends = SEND_TIMES;
}
