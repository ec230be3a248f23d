/* Incidents on disk: GLOBAL_ROW_INCIDENT (key: id); docs/formats/global-store.md. */
#include "global/core/incident/incident.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "global/core/incident/ack_coverage.h"
#include "global/core/lifecycle/incident_json.h"
#include "global/core/lifecycle/recovery.h"
#include "global/core/lifecycle/recovery_buffer.h"
#include "global/core/node/rows.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/targets.h"
#include "global/core/sites/stream_eviction.h"

#include <assert.h>

#define PURGE_EVERY_MS (10 * MS_PER_MIN)
#define EVICTED_LOG_EVERY_MS MS_PER_H
#define PURGE_AT_ONCE 100
#define PURGE_MEMBERS_AT_ONCE 1000

/* ---- writing ---- */

static uint64_t row_hash(struct str row)
{
    return xxh64(row.p, row.n, 0) | 1;
}

void incident_put_row(struct incident *i, struct out *out)
{
    struct json_writer w;
    struct buf b;
    uint64_t hash;

    json_begin(&w, &b);
    incident_write_row(&w, i);
    hash = row_hash(json_end(&w));
    if (hash != i->row_hash) /* an alert that joins, or is repeated, mostly changes nothing */
        out_put(out, GLOBAL_ROW_INCIDENT, incident_id(i), buf_str(&b));
    i->row_hash = hash;
    buf_clear(&b);
}

void incident_put(struct global *g, struct incident *i, struct out *out)
{
    incident_put_row(i, out);
    incident_send_mirror(g, i, out);
    timeline_tell(g, i, out);
    deeds_tell(g, i, out);
}

/* ---- reading ---- */

/* What the row does not say: times by our own clock. */
static void read_times(const struct global *g, struct incident *i)
{
    unsigned rounds = i->new_alerts.rounds;

    VEC_EACH (&i->acks, struct ack, a)
        a->at_mono_ms = g->now.mono_ms - max_i64(0, g->now.wall_ms - a->at_wall_ms);
    i->new_alerts.rounds = 0;
    new_alerts_merge(g, i, rounds, i->new_alerts.wall_ms);
}

/* Out of the tables, and freed. */
static void unlink_incident(struct global *g, struct incident *i)
{
    struct incidents *t = g->incidents;
    struct dedup *d = dedup_get(g, str_from(i->dedup_key));

    d->incidents_n--;
    d->idle_mono_ms = g->now.mono_ms;
    if (d->last == i)
        d->last = NULL; /* its generation stays known for a while */
    HASH_DEL(t->by_id, i);
    TAILQ_REMOVE(&t->list, i, list_link);
    t->n--;
    incident_free(i);
}

static bool restore_incident(struct global *g, const struct row_op *row, struct arena *a)
{
    const struct json_view *o = NULL;
    struct str key = STR_EMPTY;
    uint64_t generation = 0;
    struct incident *i;
    bool ok;

    if (json_view_parse_object(row->value, a, &o, NULL) < 0)
        return false;
    ok = JSON_GET(o, NULL, INTO("dedup_key", &key), INTO("generation", &generation)) == 0 &&
         key.n == DEDUP_KEY_N && generation > 0 && row->key.n == INCIDENT_ID_N &&
         incident_get(g, row->key) == NULL;
    if (ok) {
        i = incident_new(g, dedup_get(g, key), generation);
        ok = incident_read_row(o, i) && str_eq(incident_id(i), row->key);
        if (ok) {
            i->row_hash = row_hash(row->value);
            read_times(g, i);
            if (i->at.step < 0)
                marks_clear(i);
            VEC_EACH (&i->marks, const struct mark, m) /* an earlier version had nothing else */
                notified_add(&i->notified, str_from(m->target), m->done);
            incident_bind(g, i);
            g->incidents->open_n += !i->resolved;
        } else { /* what fires gets a new one; its generation is taken */
            unlink_incident(g, i);
        }
    }
    return ok;
}

bool incident_restore_row(struct global *g, const struct row_op *row, struct out *out)
{
    struct incident *i;

    if (row->kind == GLOBAL_ROW_INCIDENT)
        return restore_incident(g, row, out_arena(out));
    i = incident_get(g, str_sub(row->key, 0, INCIDENT_ID_N));
    return row->kind == GLOBAL_ROW_TIMELINE && i != NULL &&
           timeline_restore_row(g, i, row, out_arena(out));
}

/* ---- forgetting ---- */

void incident_free(struct incident *i)
{
    marks_clear(i);
    VEC_CLEAR(&i->marks);
    VEC_EACH (&i->acks, struct ack, a)
        ack_clear(a);
    VEC_CLEAR(&i->acks);
    known_clear(&i->notified_known);
    notified_clear(&i->notified);
    paged_clear(&i->paged);
    deliveries_clear(&i->deliveries);
    VEC_EACH (&i->sites, char *, s)
        free(*s);
    VEC_CLEAR(&i->sites);
    VEC_EACH (&i->known_as, char *, name)
        free(*name);
    VEC_CLEAR(&i->known_as);
    timeline_clear(&i->timeline);
    VEC_CLEAR(&i->deeds);
    VEC_CLEAR(&i->firsts);
    free(i->team_name);
    free(i->rule_name);
    free(i->title);
    system_alert_free(i->system);
    free(i->terminal);
    VEC_CLEAR(&i->forced_alerts);
    free(i->forced_by);
    free(i->forced_comment);
    free(i);
}

void incident_drop_member(struct global *g, struct member *m, struct out *out)
{
    assert(!m->holds_open);
    if (m->incident != NULL)
        incident_unfile(m);
    member_forget(g, m, out);
}

void incident_forget(struct global *g, struct incident *i, struct out *out)
{
    struct incidents *t = g->incidents;
    struct member *m, *next;

    TAILQ_FOREACH_SAFE (m, &i->members, incident_link, next)
        incident_drop_member(g, m, out);
    timeline_forget(g, i, out);
    out_delete(out, GLOBAL_ROW_INCIDENT, incident_id(i));
    mirror_forget(g, incident_id(i), out);
    deeds_forget(g, i, out);
    pages_drop(g, i, "forgotten", out);
    paged_drop(g, i, out);
    heap_remove(&t->due, &i->due);
    heap_remove(&t->paced, &i->pace.due);
    if (i->dirty)
        TAILQ_REMOVE(&t->dirty, i, dirty_link);
    else if (i->as_restored)
        TAILQ_REMOVE(&t->restored, i, dirty_link);
    unlink_incident(g, i);
}

/* Resolved by force, and an alert of it fires still. What only an edge that is gone says, and
 * another one denies, is no reason to keep it. */
static bool has_firing(const struct incident *i)
{
    return (i->system != NULL && !i->system->over) || !TAILQ_EMPTY(&i->holding);
}

/* Other nodes' mirrors of incidents that this one does not have: it has lost them, or forgotten. */
static void purge_mirrors(struct global *g, struct out *out)
{
    struct mirror *m = mirror_other_first(g), *next;
    int64_t *again_mono_ms = &g->incidents->purge_mono_ms;
    size_t done = 0;

    for (; m != NULL && done < PURGE_AT_ONCE; m = next) {
        next = mirror_other_next(m);
        if (m->over_wall_ms == 0 || incident_get(g, m->incident) != NULL)
            continue;
        if (g->now.wall_ms - m->over_wall_ms > g->config->retention_ms) {
            mirror_drop(g, m, out);
            done++;
        } else if (!m->past && m->incident.n == INCIDENT_ID_N) {
            int64_t wait_ms = recover_past(g, m, out);

            done += wait_ms == 0;
            if (wait_ms > 0)
                *again_mono_ms = min_i64(*again_mono_ms, g->now.mono_ms + wait_ms);
        }
    }
    if (done >= PURGE_AT_ONCE)
        *again_mono_ms = min_i64(*again_mono_ms, g->now.mono_ms + MS_PER_S);
}

/* A full table would refuse what fires now: alerts that are over make room, the oldest first, also
 * those of incidents that are kept; then what an edge says anew with another store. */
static void purge_members(struct global *g, struct out *out)
{
    size_t most = g->limits.members_max - g->limits.members_max / 4, was = g->members.n;
    struct members *t = &g->members;
    struct member *m, *kept = NULL; /* the first one: all have been looked at when it is back */

    if (t->n <= most || t->next_order == g->incidents->members_order)
        return;
    for (size_t k = 0; k < PURGE_MEMBERS_AT_ONCE && t->n > most; k++) {
        m = TAILQ_FIRST(&t->ended);
        if (m == NULL || m == kept)
            break;
        if (member_is_denial(g, m)) {
            if (kept == NULL)
                kept = m;
            TAILQ_REMOVE(&t->ended, m, ended_link);
            TAILQ_INSERT_TAIL(&t->ended, m, ended_link);
        } else {
            incident_drop_member(g, m, out);
        }
    }
    if (t->n == was)
        streams_drop_former(g, out);
    g->incidents->counts.members_forgotten += was - t->n;
    g->incidents->members_order = t->n == was ? t->next_order : 0;
}

/* Incidents are evicted in the order in which they opened, so the node still has every incident
 * that opened after the last evicted one. */
int64_t incidents_retention_ms(const struct global *g)
{
    int64_t evicted_wall_ms = g->incidents->evicted_wall_ms;

    if (evicted_wall_ms == 0)
        return g->config->retention_ms;
    return clamp_i64(g->now.wall_ms - evicted_wall_ms, 0, g->config->retention_ms);
}

/* Records that an incident is deleted before its retention has passed. */
static void note_eviction(struct global *g, const struct incident *i, struct out *out)
{
    struct buf configured CLEARED = BUF_EMPTY, effective CLEARED = BUF_EMPTY;
    struct incidents *t = g->incidents;
    int64_t effective_ms;

    t->evicted_wall_ms = max_i64(t->evicted_wall_ms, i->opened_wall_ms);
    effective_ms = incidents_retention_ms(g);
    if (effective_ms == g->config->retention_ms || g->now.mono_ms < t->evicted_log_mono_ms)
        return;
    t->evicted_log_mono_ms = g->now.mono_ms + EVICTED_LOG_EVERY_MS;
    duration_add(&configured, g->config->retention_ms);
    duration_add(&effective, effective_ms - effective_ms % MS_PER_MIN);
    OUT_LOG(out, LOG_WARN, "incident",
            "incident limit reached, so resolved incidents are deleted before their retention "
            "ends; group more alerts into each incident or lower the retention",
            KV("limit", g->limits.incidents_max), KV("retention", buf_str(&configured)),
            KV("effective_retention", buf_str(&effective)));
}

/* Those that are over and old; and, the oldest first, others that are over while there are more
 * than `most`. False: more of them are left. */
static bool forget_incidents(struct global *g, size_t most, struct out *out)
{
    struct incidents *t = g->incidents;
    struct incident *i, *next;
    size_t done = 0;

    TAILQ_FOREACH_SAFE (i, &t->list, list_link, next) {
        bool old = g->now.wall_ms - i->resolved_wall_ms > g->config->retention_ms;

        if (i->resolved && (old || t->n > most) && !has_firing(i)) {
            if (!old)
                note_eviction(g, i, out);
            incident_forget(g, i, out);
            if (++done == PURGE_AT_ONCE)
                return false;
        }
    }
    return true;
}

/* A look may go through all incidents, so it must not be one for each that opens: it makes room for
 * many, and after one in vain there have to be many more. */
static void make_room(struct global *g, struct out *out)
{
    struct incidents *t = g->incidents;
    size_t most = g->limits.incidents_max, many = most / 64;

    if (t->n <= most || t->n <= t->full_n || t->n == t->open_n)
        return;
    t->full_n = forget_incidents(g, most - many, out) && t->n > most ? t->n + many : 0;
}

int64_t incidents_purge(struct global *g, struct out *out)
{
    struct incidents *t = g->incidents;

    purge_members(g, out);
    make_room(g, out);
    if (g->now.mono_ms < t->purge_mono_ms)
        return t->purge_mono_ms;
    t->full_n = 0;
    if (!forget_incidents(g, g->limits.incidents_max, out))
        return t->purge_mono_ms = g->now.mono_ms + MS_PER_S;
    t->purge_mono_ms = g->now.mono_ms + PURGE_EVERY_MS;
    purge_mirrors(g, out);
    former_purge(g);
    deeds_purge(g, out);
    dedups_purge(g);
    return t->purge_mono_ms;
}
