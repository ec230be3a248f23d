#include "edge/core/standby/earlier_snoozes.h"

#include "common/base/json/json_fields.h"
#include "edge/core/standby/standby_internal.h"

static void remove_at(struct standby_incident *i, size_t n)
{
    VEC_CLEAR(&i->snoozes.v[n].alerts);
    VEC_REMOVE(&i->snoozes, n);
}

/* At the limit, the oldest snooze is dropped, and its alerts follow the newest answer. */
static struct standby_earlier_snooze *add(struct standby_incident *i, const struct standby_ack *ack,
                                          int64_t at_mono_ms)
{
    struct standby_earlier_snooze *s;

    if (i->snoozes.n == STANDBY_SNOOZES_MAX)
        remove_at(i, 0);
    s = VEC_PUSH(&i->snoozes);
    *s = (struct standby_earlier_snooze){.ack = *ack, .ends_mono_ms = at_mono_ms + ack->timeout_ms};
    return s;
}

void standby_snoozes_keep(struct standby_incident *i, const struct ack *snooze, struct now now)
{
    struct standby_ack ack = {.by_user = i->r.ack.by_user && strcmp(i->r.ack.by, snooze->user) == 0,
                              .at_wall_ms = now.wall_ms - (now.mono_ms - snooze->at_mono_ms),
                              .timeout_ms = snooze->snooze_ms,
                              .snoozed = true,
                              .only_extends = i->r.ack.only_extends};
    struct standby_earlier_snooze *s;

    memcpy(ack.id, snooze->id, sizeof(ack.id));
    str_copy(ack.by, sizeof(ack.by), str_from(snooze->user));
    str_copy(ack.comment, sizeof(ack.comment), str_from(snooze->comment));
    s = add(i, &ack, snooze->at_mono_ms);
    STANDBY_EACH_FIRING (i, f) {
        if (f->covered && s->alerts.n < STANDBY_FIRINGS_MAX)
            *VEC_PUSH(&s->alerts) = f->fp;
    }
    standby_fingerprints_sort(&s->alerts);
}

void standby_snoozes_drop(struct standby_incident *i, int64_t mono_ms)
{
    for (size_t n = i->snoozes.n; n-- > 0;) {
        if (i->snoozes.v[n].ends_mono_ms <= mono_ms)
            remove_at(i, n);
    }
}

const struct standby_earlier_snooze *standby_snoozes_find(const struct standby_incident *i,
                                                          uint64_t fp)
{
    const struct standby_earlier_snooze *ret = NULL;

    VEC_EACH (&i->snoozes, const struct standby_earlier_snooze, s) {
        if (standby_fingerprints_have(&s->alerts, fp) &&
            (ret == NULL || s->ends_mono_ms > ret->ends_mono_ms))
            ret = s;
    }
    return ret;
}

/* ---- JSON ---- */

/* Peers match alerts by fingerprint, and global nodes by firing ID. */
static void write_alerts(struct json_writer *w, const struct standby_incident *i,
                         const struct standby_fingerprints *alerts)
{
    size_t n = 0;

    json_key_array(w, "alerts");
    VEC_EACH (alerts, const uint64_t, fp)
        json_add_hex(w, *fp);
    json_close_array(w);
    json_key_array(w, "covered");
    VEC_EACH (alerts, const uint64_t, fp) {
        const struct standby_firing *f = standby_firing_find(i, *fp);

        if (f != NULL && n++ < STANDBY_ALERT_SET_MAX)
            json_add_hex(w, standby_firing_id(f->fp, f->last_starts_wall_ms));
    }
    json_close_array(w);
}

void standby_snoozes_write(struct json_writer *w, const struct standby_incident *i)
{
    if (i->snoozes.n == 0)
        return;
    json_key_array(w, "snoozes");
    VEC_EACH (&i->snoozes, const struct standby_earlier_snooze, s) {
        json_open_object(w);
        standby_snooze_write(w, &s->ack, i->ack_mono_ms - (s->ends_mono_ms - s->ack.timeout_ms));
        write_alerts(w, i, &s->alerts);
        json_close_object(w);
    }
    json_close_array(w);
}

static void read_alerts(const struct json_view *o, struct standby_fingerprints *ret)
{
    const struct json_view *list = NULL;
    uint64_t fp;

    (void)!JSON_GET(o, NULL, INTO_ARRAY("alerts", &list));
    JSON_VIEW_EACH (list, it) {
        if (json_view_is(it, JSON_STRING) && str_to_hex_u64(it->text, &fp) &&
            ret->n < STANDBY_FIRINGS_MAX)
            *VEC_PUSH(ret) = fp;
    }
    standby_fingerprints_sort(ret);
}

void standby_snoozes_read(struct standby_incident *i, const struct json_view *record)
{
    const struct json_view *list = NULL;

    standby_snoozes_drop(i, TIME_NEVER);
    (void)!JSON_GET(record, NULL, INTO_ARRAY("snoozes", &list));
    JSON_VIEW_EACH (list, it) {
        struct standby_earlier_snooze *s;
        struct standby_ack ack;

        if (!standby_snooze_read(it, &i->r.ack, &ack))
            continue;
        s = add(i, &ack, i->ack_mono_ms - (i->r.ack.at_wall_ms - ack.at_wall_ms));
        read_alerts(it, &s->alerts);
    }
}
