#include "global/core/sites/reported_alerts.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/core/escalation/stale_state.h"
#include "global/core/node/events.h"
#include "global/core/node/node.h"
#include "global/core/node/rows.h"
#include "global/core/sites/member_texts.h"
#include "global/core/sites/report_tombstones.h"
#include "global/core/sites/reported_alert_row.h"
#include "global/core/sites/site_liveness.h"
#include "global/core/sites/stale_reports.h"
#include "global/core/sites/stream_site_tables.h"

#include <assert.h>
#include <stdio.h>

struct members {
    TAILQ_HEAD(, member) all; /* In order of creation. */
    size_t n;
    uint64_t next_order;
    TAILQ_HEAD(, member) orphans; /* Resolved members without an incident, oldest first. */
    TAILQ_HEAD(, member) ended;   /* All resolved members, oldest first. */
    TAILQ_HEAD(, member_cursor) cursors;
};

static struct str incident_id_of(const struct member *m)
{
    return m->incident != NULL ? str_from(m->incident_id) : STR_EMPTY;
}

static void member_free(struct member *m)
{
    free(m->restored_incident);
    member_texts_unref(m->texts);
    free(m);
}

struct members *members_new(void)
{
    struct members *t = xcalloc(1, sizeof(*t));

    TAILQ_INIT(&t->all);
    TAILQ_INIT(&t->orphans);
    TAILQ_INIT(&t->ended);
    TAILQ_INIT(&t->cursors);
    return t;
}

void members_free(struct global *g)
{
    struct member *m, *next;

    TAILQ_FOREACH_SAFE (m, &node_modules(g)->members->all, link, next)
        member_free(m);
    free(node_modules(g)->members);
}

struct member *member_find(const struct stream *s, uint64_t fp)
{
    const struct id_slot *slot = id_map_next(&s->members_by_fp, fp, NULL);

    return slot != NULL ? id_slot_pointer(slot) : NULL;
}

struct member *member_next_report(const struct member *m, const struct member *after)
{
    const struct stream *s = after != NULL ? TAILQ_NEXT(after->stream, site_link)
                                           : TAILQ_FIRST(&m->stream->site->streams);
    struct member *same = NULL;

    for (; s != NULL && same == NULL; s = TAILQ_NEXT(s, site_link))
        same = s == m->stream ? unconst(m) : member_find(s, m->fp);
    return same;
}

struct member *member_first(const struct global *g)
{
    return TAILQ_FIRST(&node_modules(g)->members->all);
}

struct member *member_next(const struct member *m)
{
    return TAILQ_NEXT(m, link);
}

void member_cursor_init(struct global *g, struct member_cursor *c)
{
    c->next = member_first(g);
    TAILQ_INSERT_TAIL(&node_modules(g)->members->cursors, c, link);
}

void member_cursor_clear(struct global *g, struct member_cursor *c)
{
    TAILQ_REMOVE(&node_modules(g)->members->cursors, c, link);
}

size_t member_count(const struct global *g)
{
    return node_modules(g)->members->n;
}

uint64_t members_version(const struct global *g)
{
    return node_modules(g)->members->next_order;
}

void members_note_change(struct global *g)
{
    node_modules(g)->members->next_order++;
}

struct member *member_first_resolved(const struct global *g)
{
    return TAILQ_FIRST(&node_modules(g)->members->ended);
}

void member_requeue_resolved(struct global *g, struct member *m)
{
    TAILQ_REMOVE(&node_modules(g)->members->ended, m, ended_link);
    TAILQ_INSERT_TAIL(&node_modules(g)->members->ended, m, ended_link);
}

static void add_to_stream(struct global *g, struct member *m, struct stream *s)
{
    m->stream = s;
    id_map_add(&s->members_by_fp, m->fp, (uintptr_t)m);
    TAILQ_INSERT_TAIL(&node_modules(g)->members->all, m, link);
    TAILQ_INSERT_TAIL(&s->members, m, stream_link);
    s->firing_n += m->s.firing;
    node_modules(g)->members->n++;
}

static struct member *member_make(struct global *g, struct stream *s, uint64_t fp)
{
    struct member *m = xcalloc(1, sizeof(*m));

    m->fp = fp;
    m->orphan_mono_ms = -1;
    add_to_stream(g, m, s);
    return m;
}

static void set_state(struct member *m, const struct member_state *s)
{
    m->stream->firing_n -= m->s.firing;
    m->stream->firing_n += s->firing;
    m->edge_suppressed = s->suppressed.n > 0;
    m->silenced_by_copy = false;
    member_copy_state(m, s);
}

/* ---- deciding which members hold an incident open ---- */

bool stream_is_fully_received(const struct stream *s)
{
    const struct stream_position *at = stream_known(s);

    if (s->high_epoch == at->epoch)
        return at->epoch > 0 && at->cursor >= s->high;
    return s->high_epoch > at->epoch && s->high == 0;
}

bool member_is_duplicate(const struct member *m, const struct incident *of)
{
    for (const struct member *same = NULL; (same = member_next_report(m, same)) != NULL;) {
        if (same == m)
            break;
        if (same->holds_open && (of == NULL || same->incident == of))
            return true;
    }
    return false;
}

const struct member *member_resolved_elsewhere(const struct member *m)
{
    for (const struct member *same = NULL; (same = member_next_report(m, same)) != NULL;) {
        if (stream_live(same->stream) && !same->s.firing && !str_eq_c(same->s.reason, "timeout") &&
            member_start_wall_ms(m) <= same->s.ends_wall_ms)
            return same;
    }
    return NULL;
}

bool member_is_firing_elsewhere(const struct member *m)
{
    for (const struct member *same = NULL; (same = member_next_report(m, same)) != NULL;) {
        if (same->s.firing)
            return true;
    }
    return false;
}

int64_t member_start_wall_ms(const struct member *m)
{
    return start_is_in_future(m->s.starts_wall_ms,
                              max_i64(m->s.first_seen_wall_ms, m->changed_wall_ms))
               ? m->s.first_seen_wall_ms
               : m->s.starts_wall_ms;
}

bool member_is_from_sender(const struct member *m)
{
    return labels_get(m->s.labels, STR("dedup_key")).n > 0 &&
           labels_get(m->s.labels, STR("sender")).n > 0;
}

bool member_stale(const struct member *m)
{
    return m->s.firing && !stream_live(m->stream);
}

struct str member_site(const struct member *m)
{
    return labels_get(m->s.labels, STR("site"));
}

static void set_doubt(struct member *m, bool doubted)
{
    m->stream->doubted_n += (size_t)doubted - m->doubted;
    m->doubted = doubted;
}

/* The end of an earlier firing says nothing about the firing that `m` reports. */
static bool casts_doubt(const struct member *ended, const struct member *m)
{
    if (ended->s.ends_wall_ms > 0 && ended->s.ends_wall_ms < member_start_wall_ms(m))
        return false;
    return str_eq_c(ended->s.reason, "explicit") ||
           ended->s.starts_wall_ms + MS_PER_MIN >= member_start_wall_ms(m);
}

/* Marks the firing members for the same alert in the site's other streams as doubted, because m has
 * been resolved.
 *
 * The flag is stored only once the other stream is silent, so the usual case, in which both edges
 * resolve the alert within seconds, causes no extra write. members_review_site decides after the
 * whole slice of the batch whether to release the members, because the next row may report the
 * alert as firing again. */
static void doubt_others(struct global *g, const struct member *m, struct out *out)
{
    for (struct member *same = NULL; (same = member_next_report(m, same)) != NULL;) {
        if (same == m || !same->s.firing || !casts_doubt(m, same))
            continue;
        set_doubt(same, true);
        if (!stream_live(same->stream))
            member_put(g, same, out);
    }
}

void members_on_heard(struct global *g, struct stream *s, bool was_silent, struct out *out)
{
    struct member *m;

    if (s->doubted_n > 0) {
        TAILQ_FOREACH (m, &s->members, stream_link) {
            if (!m->doubted)
                continue;
            set_doubt(m, false);
            if (was_silent) /* The flag is stored only for silent streams. */
                member_put(g, m, out);
        }
    }
}

void members_on_silent_stream(struct global *g, struct stream *s, struct out *out)
{
    struct member *m;

    if (s->doubted_n > 0) {
        TAILQ_FOREACH (m, &s->members, stream_link) {
            if (m->doubted)
                member_put(g, m, out);
        }
    }
    reports_review_stream(g, s, out);
}

/* ---- applying rows ---- */

static bool newer(const struct member_state *a, const struct member_state *b)
{
    return a->epoch != b->epoch ? a->epoch > b->epoch : a->seq > b->seq;
}

static enum member_change classify_change(const struct member *m, const struct member_state *row,
                                          bool known)
{
    const struct member_state *old = &m->s;

    if (!row->firing)
        return known && !old->firing && old->episode == row->episode && old->epoch == row->epoch
                   ? MEMBER_REFRESHED
                   : MEMBER_RESOLVED;
    if (!known || !old->firing)
        return MEMBER_OPENED;
    /* The rows that ended one episode and began the next were skipped, for example by the relay. */
    if (old->epoch == row->epoch && old->episode < row->episode && row->episode < row->seq)
        return MEMBER_OPENED;
    /* An edge that was restored from a backup reuses episode numbers in its new epoch. */
    if ((old->episode != row->episode ||
         (old->epoch != row->epoch && old->starts_wall_ms != row->starts_wall_ms)) &&
        !str_eq_c(row->reason, "refresh"))
        return MEMBER_OPENED;
    if ((old->suppressed.n > 0) != (row->suppressed.n > 0))
        return row->suppressed.n > 0 ? MEMBER_SUPPRESSED : MEMBER_UNSUPPRESSED;
    return MEMBER_REFRESHED;
}

static const char *const change_names[] = {
    [MEMBER_OPENED] = "firing",
    [MEMBER_RESOLVED] = "resolved",
    [MEMBER_REFRESHED] = "refreshed",
    [MEMBER_SUPPRESSED] = "suppressed",
    [MEMBER_UNSUPPRESSED] = "unsuppressed",
    [MEMBER_RELEASED] = "released",
    [MEMBER_HELD] = "held",
};

/* Updates the member's entries in the two eviction lists, which hold the resolved members and the
 * resolved members without an incident. */
static void update_eviction_lists(struct global *g, struct member *m)
{
    if (m->ended)
        TAILQ_REMOVE(&node_modules(g)->members->ended, m, ended_link);
    m->ended = !m->s.firing;
    if (m->ended)
        TAILQ_INSERT_TAIL(&node_modules(g)->members->ended, m, ended_link);
    if (m->orphan_mono_ms >= 0)
        TAILQ_REMOVE(&node_modules(g)->members->orphans, m, orphan_link);
    m->orphan_mono_ms = -1;
    if (m->ended && m->incident == NULL) {
        m->orphan_mono_ms = node_now(g).mono_ms;
        TAILQ_INSERT_TAIL(&node_modules(g)->members->orphans, m, orphan_link);
    }
}

/* Copies the row into the member. Returns the kind of change. */
static enum member_change apply_row(struct global *g, struct member *m,
                                    const struct member_state *row, bool known)
{
    enum member_change change = classify_change(m, row, known);

    episodes_apply(g, m, row, known, change == MEMBER_OPENED);
    if (known && !m->s.firing && change != MEMBER_REFRESHED && str_eq_c(m->s.reason, "explicit")) {
        m->previous_starts_wall_ms = m->s.starts_wall_ms;
        m->previous_ends_wall_ms = m->s.ends_wall_ms;
    }
    set_state(m, row);
    set_doubt(m, false);
    m->changed_order = ++node_modules(g)->members->next_order;
    m->changed_wall_ms = node_now(g).wall_ms;
    if (change == MEMBER_OPENED)
        m->opened_mono_ms = node_now(g).mono_ms;
    m->holds_open = report_accept(g, m, change != MEMBER_OPENED);
    return change;
}

/* Records a change in the ledger and in the database. Runs after the member has been assigned to
 * its incident. */
static void record_change(struct global *g, struct member *m, enum member_change change,
                          struct out *out)
{
    if (change == MEMBER_RESOLVED)
        doubt_others(g, m, out);
    out_ledger(out, &(struct ledger_row){
                        .verdict = LEDGER_APPLIED,
                        .site = member_site(m),
                        .stream = str_from(m->stream->uuid),
                        .node = str_from(m->stream->node),
                        .fp = m->fp,
                        .epoch = m->s.epoch,
                        .seq = m->s.seq,
                        .ver = change == MEMBER_REFRESHED ? 0 : labels_fingerprint(m->s.labels),
                        .incident = incident_id_of(m),
                        .cause = str_from(change_names[change]),
                        .reason = m->s.reason});
    update_eviction_lists(g, m);
    member_put(g, m, out);
}

bool member_apply(struct global *g, struct stream *s, uint64_t fp, const struct member_state *row,
                  struct out *out)
{
    struct member *m = member_find(s, fp);
    bool known = m != NULL, was_released = known && m->s.firing && !m->holds_open;
    enum member_change change;

    if (known && !newer(row, &m->s)) {
        if (m->s.firing && !row->firing && !m->s.is_relayed && row->epoch == m->s.epoch &&
            row->episode < m->s.episode) { /* The live lane delivered a later episode first. */
            node_events(g)->on_past_episode(g, m, row, out);
            reports_compare(g, m, row, out);
        }
        return false;
    }
    if (!known)
        m = member_make(g, s, fp);
    change = apply_row(g, m, row, known);
    node_events(g)->on_member(g, m,
                              m->s.firing && !m->holds_open ? MEMBER_RELEASED
                              : was_released && m->holds_open && change != MEMBER_OPENED
                                  ? MEMBER_HELD
                                  : change,
                              out);
    record_change(g, m, change, out);
    reports_compare(g, m, &m->s, out);
    return true;
}

static struct str row_key(const struct member *m, char *b, size_t size)
{
    int n = snprintf(b, size, "%s %016lx", m->stream->uuid, m->fp);

    assert(n > 0 && (size_t)n < size);
    return (struct str){.p = b, .n = (size_t)n};
}

#define MEMBER_KEY_SIZE (STREAM_UUID_MAX + 1 + 16 + 1)

/* An older release would never page for a firing alert in a resolved incident. It finds no incident
 * in such a row, and opens one. */
static void put_incident(struct json_writer *w, const struct member *m)
{
    bool is_left = m->holds_open && member_is_bystander(m) && m->suppression.spans_gap;

    json_put_str(w, is_left ? "left_in" : "incident", incident_id_of(m));
    json_put_flag(w, "spans_gap", m->suppression.spans_gap);
    if (member_is_left_out(m))
        json_put_u64(w, "standing", m->suppression.standing);
    if (m->suppression.ended_wall_ms != 0)
        json_put_i64(w, "unsuppressed_ms", m->suppression.ended_wall_ms);
}

void member_put(const struct global *g, struct member *m, struct out *out)
{
    char key[MEMBER_KEY_SIZE];
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w;

    if (node_context(g)->dry_run)
        return;
    json_begin(&w, &b);
    json_put_u64(&w, "epoch", m->s.epoch);
    member_row_write(&w, &m->s);
    JSON_PUT(&w, kv_bool("doubted", m->doubted), kv_bool("released", m->s.firing && !m->holds_open),
             KV("order", m->changed_order), KV("changed_ms", m->changed_wall_ms));
    put_incident(&w, m);
    if (m->joined.episode != m->s.episode || m->joined.epoch != m->s.epoch)
        JSON_PUT(&w, KV("joined_epoch", m->joined.epoch), KV("joined_episode", m->joined.episode));
    member_firing_write(&w, g, m);
    out_put(out, GLOBAL_ROW_MEMBER, row_key(m, key, sizeof(key)), json_end(&w));
}

/* Deletes the member's row and removes the member from its stream and from the table. */
static void remove_from_stream(struct global *g, struct member *m, struct out *out)
{
    char key[MEMBER_KEY_SIZE];
    struct member_cursor *c;

    out_delete(out, GLOBAL_ROW_MEMBER, row_key(m, key, sizeof(key)));
    set_doubt(m, false);
    m->stream->firing_n -= m->s.firing;
    id_map_drop(&m->stream->members_by_fp, m->fp, (uintptr_t)m);
    TAILQ_REMOVE(&m->stream->members, m, stream_link);
    TAILQ_FOREACH (c, &node_modules(g)->members->cursors, link) {
        if (c->next == m)
            c->next = member_next(m);
    }
    TAILQ_REMOVE(&node_modules(g)->members->all, m, link);
    node_modules(g)->members->n--;
}

void member_delete(struct global *g, struct member *m, struct out *out)
{
    if (m->orphan_mono_ms >= 0)
        TAILQ_REMOVE(&node_modules(g)->members->orphans, m, orphan_link);
    if (m->ended)
        TAILQ_REMOVE(&node_modules(g)->members->ended, m, ended_link);
    remove_from_stream(g, m, out);
    member_free(m);
}

void member_move(struct global *g, struct member *m, struct stream *to, struct out *out)
{
    bool doubted = m->doubted;

    assert(m->s.firing && to->site == m->stream->site && member_find(to, m->fp) == NULL);
    remove_from_stream(g, m, out);
    m->s.epoch = m->joined.epoch = 0;
    m->joined.episode = m->s.episode;
    m->firing.first = m->firing.last = m->joined;
    add_to_stream(g, m, to);
    set_doubt(m, doubted);
    member_put(g, m, out);
}

int64_t members_tick(struct global *g, struct out *out)
{
    struct member *m, *next;

    TAILQ_FOREACH_SAFE (m, &node_modules(g)->members->orphans, orphan_link, next) {
        if (m->orphan_mono_ms + MEMBER_ORPHAN_MS > node_now(g).mono_ms)
            return m->orphan_mono_ms + MEMBER_ORPHAN_MS;
        if (m->incident == NULL && !report_is_tombstone(g, m)) {
            member_delete(g, m, out);
        } else { /* Its incident or report_tombstones_purge deletes the member. */
            TAILQ_REMOVE(&node_modules(g)->members->orphans, m, orphan_link);
            m->orphan_mono_ms = -1;
        }
    }
    return TIME_NEVER;
}

/* ---- restoring from the database ---- */

static struct member_suppression read_suppression(const struct json_view *o)
{
    struct member_suppression ret = {.standing = STANDING_UNSUPPRESSED};
    uint64_t standing = 0;

    if (JSON_GET(o, NULL, INTO("standing", &standing), INTO("spans_gap", &ret.spans_gap),
                 INTO("unsuppressed_ms", &ret.ended_wall_ms)) == 0 &&
        standing < STANDINGS)
        ret.standing = (enum standing)standing;
    return ret;
}

static bool restore_member(struct global *g, struct stream *s, uint64_t fp,
                           const struct json_view *o, struct arena *a)
{
    struct member_state state;
    struct member_row_limits limits = {0};
    struct str incident = STR_EMPTY, site = str_from(s->site->name);
    uint64_t epoch = 0, order = 0, joined_epoch, joined_episode;
    int64_t changed = 0;
    bool doubted = false, released = false;
    struct member *m;

    if (member_row_read(o, site, a, &state, &limits, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("epoch", &epoch), INTO("order", &order),
                 INTO("changed_ms", &changed), INTO("doubted", &doubted),
                 INTO("released", &released), INTO("incident", &incident),
                 INTO("left_in", &incident)) < 0 ||
        member_find(s, fp) != NULL)
        return false;
    state.epoch = joined_epoch = epoch;
    joined_episode = state.episode;
    if (JSON_GET(o, NULL, INTO("joined_epoch", &joined_epoch),
                 INTO("joined_episode", &joined_episode)) < 0)
        return false;
    m = member_make(g, s, fp);
    set_state(m, &state);
    m->joined.epoch = joined_epoch;
    m->joined.episode = joined_episode;
    m->changed_wall_ms = changed;
    m->suppression = read_suppression(o);
    member_firing_restore(g, m, o);
    set_doubt(m, doubted && state.firing);
    m->holds_open = state.firing && !released;
    m->changed_order = order;
    if (incident.n > 0)
        m->restored_incident = xstrndup(incident.p, incident.n);
    if (order > node_modules(g)->members->next_order)
        node_modules(g)->members->next_order = order;
    return true;
}

bool member_restore(struct global *g, const struct row_op *row, struct arena *a)
{
    size_t space = str_find_char(row->key, ' ');
    struct stream *s = stream_find(g, str_sub(row->key, 0, space));
    const struct json_view *o = NULL;
    uint64_t fp;

    return s != NULL && str_to_hex_u64(str_sub(row->key, space + 1, row->key.n), &fp) &&
           json_view_parse_object(row->value, a, &o, NULL) == 0 && restore_member(g, s, fp, o, a);
}

/* Recomputes the `doubted` flag, which is not stored for live streams. The member is doubted if
 * another stream resolved the alert after the member's last change. If the member's stream is still
 * alive, its next request clears the flag before the flag has any effect. */
static void restore_doubt(struct member *m)
{
    for (const struct member *same = NULL; (same = member_next_report(m, same)) != NULL;) {
        if (same != m && !same->s.firing && same->changed_order > m->changed_order &&
            casts_doubt(same, m))
            set_doubt(m, true);
    }
}

void members_start(struct global *g)
{
    for (struct member *m = member_first(g); m != NULL; m = member_next(m)) {
        if (m->s.firing && stream_live(m->stream))
            restore_doubt(m);
        if (m->s.firing)
            report_find_resolve(g, m);
        /* members_tick skips the members that have rejoined their incident by then. */
        update_eviction_lists(g, m);
    }
}
