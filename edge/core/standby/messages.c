#include "edge/core/standby/messages.h"

#include "common/base/json/json_fields.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/model/ack_link_key.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/uplink.h"

/* The spacing reaches its maximum with fewer pages than this. */
#define SPACED_PAGES_MAX 8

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
    if (latest != NULL && latest->sent_wall_ms >= ref.shares_from_wall_ms &&
        firing_set_eq(&latest->firings, &m.firings)) {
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

/* ---- unnamed firings ---- */

static int64_t unsuppressed_since(const struct standby_firing *f, struct now now)
{
    if (f->unsuppressed_wall_ms == 0)
        return f->since_mono_ms;
    return max_i64(f->since_mono_ms, mono_of(f->unsuppressed_wall_ms, now));
}

/* A peer's message may have another startsAt or only a cursor, so its time counts too. */
static bool was_named(const struct edge *e, const struct standby_incident *i,
                      const struct standby_firing *f, struct now now)
{
    const struct firing firing = standby_firing_identity(e, f);
    int64_t since_ms = unsuppressed_since(f, now);

    if (!standby_is_own_step(e, i) && standby_step_follows(e, i, since_ms))
        return true;
    if (i->facts.shared.new_alerts.rounds > 0 && since_ms <= i->facts.shared.new_alerts.mono_ms)
        return true;
    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (firing_set_has(&m->firings, &firing))
            return true;
    }
    return false;
}

static bool is_in_doubt(const struct edge *e, const struct standby_firing *f, struct now now)
{
    const struct spool_resolve *last = spool_last_resolve(uplink_spool(edge_uplink(e)), f->fp, now);

    return last != NULL && last->end.in_doubt;
}

/* Returns when the oldest pageable firing began, or TIME_NEVER if a named firing remains. */
static int64_t only_unnamed_since(const struct edge *e, const struct standby_incident *i,
                                  struct now now)
{
    int64_t oldest_ms = TIME_NEVER;

    for (size_t n = 0; n < i->seen.pageable; n++) {
        const struct standby_firing *f = standby_firing_find(i, i->firing.v[n]);

        if (was_named(e, i, f, now))
            return TIME_NEVER;
        oldest_ms = min_i64(oldest_ms, unsuppressed_since(f, now));
    }
    STANDBY_EACH_FIRING (i, f) {
        if (f->seen || f->suppressed || !standby_firing_is_unanswered(f))
            continue;
        if (is_in_doubt(e, f, now) && was_named(e, i, f, now))
            return TIME_NEVER;
    }
    return oldest_ms;
}

void standby_unnamed_review(const struct edge *e, struct standby_incident *i, struct now now)
{
    /* A page that has yet to be sent will name all firings. */
    int64_t oldest_ms = i->r.paged ? only_unnamed_since(e, i, now) : TIME_NEVER;

    if (!i->only_unnamed.is_set)
        i->only_unnamed.since_ms = now.mono_ms;
    i->only_unnamed.is_set = oldest_ms != TIME_NEVER;
    i->only_unnamed.oldest_ms = oldest_ms;
}

/* ---- the spacing ---- */

static int64_t spaced_pages(const struct standby_incident *i)
{
    return i->facts.shared.new_alerts.rounds - i->facts.shared.new_alerts.earlier_rounds;
}

void standby_spacing_write(struct json_writer *w, const struct standby_incident *i)
{
    if (spaced_pages(i) > 0)
        JSON_PUT(w, KV("spaced_pages", spaced_pages(i)),
                 KV("spaced_at_ms", i->facts.shared.new_alerts.wall_ms));
}

bool standby_spacing_merge(struct standby_incident *i, const struct json_view *record,
                           struct now now)
{
    struct now at = {0};
    int64_t pages = 0;

    if (JSON_GET(record, NULL, INTO("spaced_pages", &pages), INTO("spaced_at_ms", &at.wall_ms)) < 0)
        return false;
    at.wall_ms = standby_clamp_time(at.wall_ms);
    at.mono_ms = mono_of(at.wall_ms, now);
    if (at.wall_ms <= i->facts.shared.new_alerts.wall_ms)
        return false;
    do {
        (void)facts_add(&i->facts, &(struct new_fact){.kind = FACT_SPACED_PAGE}, at);
    } while (spaced_pages(i) < min_i64(pages, SPACED_PAGES_MAX));
    return true;
}

/* ---- the page log ---- */

/* Removes an entry from the middle, to keep the earliest and the latest pages. The next similar
 * entry counts its pages, so that the reports still have the right total. */
static void make_room(struct standby_incident *i)
{
    const struct standby_sent_page *old = &i->page_log.v[STANDBY_PAGE_LOG_MAX / 2];

    for (size_t n = STANDBY_PAGE_LOG_MAX / 2 + 1; n < i->page_log.n; n++) {
        struct standby_sent_page *next = &i->page_log.v[n];

        if (strcmp(next->receiver, old->receiver) == 0 && strcmp(next->user, old->user) == 0 &&
            next->rejected == old->rejected && next->unconfirmed == old->unconfirmed) {
            next->earlier += old->earlier + 1;
            break;
        }
    }
    VEC_REMOVE(&i->page_log, STANDBY_PAGE_LOG_MAX / 2);
}

void standby_page_log_add(struct standby_incident *i, const struct standby_sent_page *p)
{
    *VEC_PUSH(&i->page_log) = *p;
    if (i->page_log.n > STANDBY_PAGE_LOG_MAX)
        make_room(i);
}

static void write_pages(struct json_writer *w, const struct standby_incident *i, bool unconfirmed)
{
    size_t written = 0;

    VEC_EACH (&i->page_log, const struct standby_sent_page, p) {
        if (p->unconfirmed != unconfirmed)
            continue;
        if (written++ == 0)
            json_key_array(w, standby_page_list_name(unconfirmed));
        standby_sent_page_write(w, p);
    }
    if (written > 0)
        json_close_array(w);
}

void standby_page_log_write(struct json_writer *w, const struct standby_incident *i)
{
    write_pages(w, i, false);
    write_pages(w, i, true);
}

static void restore_pages(struct standby_incident *i, const struct json_view *record,
                          bool unconfirmed)
{
    const struct json_view *list = NULL;

    if (JSON_GET(record, NULL, INTO_ARRAY(standby_page_list_name(unconfirmed), &list)) < 0)
        return;
    JSON_VIEW_EACH (list, it) {
        struct standby_sent_page p;

        if (!standby_sent_page_read(it, &p))
            continue;
        p.unconfirmed = unconfirmed;
        standby_page_log_add(i, &p);
    }
}

void standby_page_log_restore(struct standby_incident *i, const struct json_view *record)
{
    restore_pages(i, record, false);
    restore_pages(i, record, true);
}

/* ---- links ---- */

struct str standby_link_url(const struct edge *e, const struct edge_config *c, struct str user,
                            const char *view, struct str id, int64_t sent_wall_ms, struct now now,
                            struct arena *a)
{
    const struct federation_config *f = c->federation;
    struct str base = f->web_url.n > 0 ? f->web_url : edge_options(e)->external_url;
    struct str key = ack_link_key(a, str_from(edge_standby(e)->key), id, user, now);

    key = ack_link_name_message(a, key, sent_wall_ms);
    if (key.n == 0)
        return arena_fmt(a, STR_FMT "/#/%s/" STR_FMT, STR_ARG(base), view, STR_ARG(id));
    return arena_fmt(a, STR_FMT ACK_LINK_PATH_PREFIX "/#/%s/" STR_FMT "?key=" STR_FMT,
                     STR_ARG(base), view, STR_ARG(id), STR_ARG(key));
}
