#include "edge/core/standby/messages.h"

#include "common/core/alerts/alert_table.h"
#include "common/core/model/ack_link_key.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/uplink.h"

/* Returns 0 if no alert is suppressed. Otherwise any time since the last suppression ended would
 * do, and the earliest one lets the retries of a page share a record. */
static int64_t omits_wall_ms(const struct standby_incident *i)
{
    bool omits = false;
    int64_t wall_ms = 1;

    STANDBY_EACH_FIRING (i, f) {
        omits |= f->suppressed && !f->ended;
        wall_ms = max_i64(wall_ms, f->unsuppressed_wall_ms);
    }
    return omits ? wall_ms : 0;
}

void standby_name_firings(const struct edge *e, const struct standby_incident *i,
                          struct firing_set *set)
{
    const struct spool *spool = uplink_spool(edge_uplink(e));
    struct stream_position at = {.epoch = spool_epoch(spool)};
    size_t n = 0;

    STANDBY_EACH_FIRING (i, f) {
        const struct alert *a = f->seen ? alerts_find(edge_alerts(e), f->fp) : NULL;

        if (a == NULL || !alert_fires_for_paging(a) || f->suppressed)
            continue;
        if (n++ < LISTED_EPISODES_MAX) {
            struct firing firing = standby_firing_identity(e, f);

            (void)firing_set_add(set, &firing);
        } else if (f->epoch == at.epoch && f->last > at.cursor) {
            at.cursor = f->last;
        }
    }
    if (at.cursor == 0)
        return;
    stream_cursors_add(&set->rows, spool_stream(spool), &at);
    set->omits_wall_ms = omits_wall_ms(i);
}

int64_t standby_message_record(struct edge *e, struct standby_incident *i,
                               struct standby_message_ref ref, const struct firing_set *firings,
                               struct out *out)
{
    const struct message_fact *latest = standby_message_find(
        i, (struct standby_message_ref){.recipient = ref.recipient, .digest = ref.digest});
    struct message_fact m = {.recipient = unconst(arena_str(out_arena(out), ref.recipient).p),
                             .sent_wall_ms = ref.sent_wall_ms};

    str_copy(m.key, sizeof(m.key), ref.digest);
    if (firings != NULL)
        (void)firing_set_merge(&m.firings, firings);
    else
        standby_name_firings(e, i, &m.firings);
    /* Retries and repeats share one record, so that they do not displace other messages. */
    if (latest != NULL && firing_set_eq(&latest->firings, &m.firings)) {
        m.sent_wall_ms = latest->sent_wall_ms;
    } else {
        message_facts_record(&i->facts.messages, &m);
        standby_incident_changed(edge_standby(e), i, out);
    }
    firing_set_clear(&m.firings);
    return m.sent_wall_ms;
}

/* A link has only the low 32 bits of a time. A digest's link has the time of its own try, which may
 * share the record of an earlier try. */
static bool matches(const struct message_fact *m, struct standby_message_ref ref)
{
    if (!str_eq_c(ref.digest, m->key))
        return false;
    if (ref.digest.n > 0)
        return ref.sent_wall_ms == 0 || m->sent_wall_ms <= ref.sent_wall_ms;
    return str_eq_c(ref.recipient, m->recipient) &&
           (ref.sent_wall_ms == 0 || (uint32_t)m->sent_wall_ms == (uint32_t)ref.sent_wall_ms);
}

const struct message_fact *standby_message_find(const struct standby_incident *i,
                                                struct standby_message_ref ref)
{
    for (size_t n = i->facts.messages.n; n > 0; n--) {
        if (matches(&i->facts.messages.v[n - 1], ref))
            return &i->facts.messages.v[n - 1];
    }
    return NULL;
}

bool standby_message_has_ended(const struct edge *e, const struct standby_incident *i,
                               const struct message_fact *m)
{
    size_t ended = 0;

    STANDBY_EACH_FIRING (i, f) {
        struct firing firing = standby_firing_identity(e, f);
        bool is_named = firing_set_has(&m->firings, &firing);

        if (is_named && !f->ended)
            return false;
        ended += is_named || standby_firing_is_later(e, f, &m->firings);
    }
    return ended >= m->firings.listed.n;
}

bool standby_message_is_answered(const struct edge *e, const struct standby_incident *i,
                                 const struct message_fact *m)
{
    STANDBY_EACH_FIRING (i, f) {
        struct firing firing = standby_firing_identity(e, f);

        if (standby_firing_is_unanswered(f) && firing_set_has(&m->firings, &firing))
            return false;
    }
    return true;
}

/* ---- recipients and links ---- */

struct str standby_receiver_user(const struct standby_config *c, struct str receiver)
{
    for (size_t i = 0; i < c->steps_n; i++) {
        const struct standby_step *step = &c->steps[i];

        for (size_t k = 0; k < step->notify_n; k++) {
            if (str_eq(step->notify[k]->name, receiver) && step->users[k].n > 0)
                return step->users[k];
        }
    }
    return STR_EMPTY;
}

struct str standby_link_url(const struct edge *e, const struct edge_config *c, struct str to,
                            const char *view, struct str id, int64_t sent_wall_ms, struct now now,
                            struct arena *a)
{
    const struct federation_config *f = c->federation;
    struct str base = f->web_url.n > 0 ? f->web_url : edge_options(e)->external_url;
    struct str key = ack_link_key(a, str_from(edge_standby(e)->key), id,
                                  standby_receiver_user(&f->standby, to), now);

    /* A shared URL may lead to an older edge, which would reject the suffix. */
    if (f->web_url.n == 0 || edge_standby(e)->message_links)
        key = ack_link_name_message(a, key, sent_wall_ms);
    if (key.n == 0)
        return arena_fmt(a, STR_FMT "/#/%s/" STR_FMT, STR_ARG(base), view, STR_ARG(id));
    return arena_fmt(a, STR_FMT ACK_LINK_PATH_PREFIX "/#/%s/" STR_FMT "?key=" STR_FMT,
                     STR_ARG(base), view, STR_ARG(id), STR_ARG(key));
}

bool standby_names_user(const struct standby_config *c, struct str user)
{
    for (size_t i = 0; i < c->steps_n && user.n > 0; i++) {
        for (size_t k = 0; k < c->steps[i].notify_n; k++) {
            if (str_eq(c->steps[i].users[k], user))
                return true;
        }
    }
    return false;
}
