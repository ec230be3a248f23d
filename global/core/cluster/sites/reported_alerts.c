#include "global/core/cluster/sites/reported_alerts.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/core/escalation/stale_state.h"
#include "common/core/mute/global_silence_copy.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/sites/report_texts.h"
#include "global/core/cluster/sites/report_tombstones.h"
#include "global/core/cluster/sites/reported_alert_row.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stale_reports.h"
#include "global/core/cluster/sites/stream_site_tables.h"

#include <assert.h>
#include <stdio.h>

struct report_table {
    TAILQ_HEAD(, report) all; /* In order of creation. */
    size_t n;
    uint64_t next_order;
    TAILQ_HEAD(, report) orphans; /* Resolved reports without an incident, oldest first. */
    TAILQ_HEAD(, report) ended;   /* All resolved reports, oldest first. */
    TAILQ_HEAD(, report_cursor) cursors;
};

static struct str incident_id_of(const struct report *report)
{
    return report->incident != NULL ? str_from(report->incident_id) : STR_EMPTY;
}

static void report_free(struct report *report)
{
    free(report->restored_incident);
    report_texts_unref(report->texts);
    free(report);
}

struct report_table *report_table_new(void)
{
    struct report_table *t = xcalloc(1, sizeof(*t));

    TAILQ_INIT(&t->all);
    TAILQ_INIT(&t->orphans);
    TAILQ_INIT(&t->ended);
    TAILQ_INIT(&t->cursors);
    return t;
}

void report_table_free(struct global *g)
{
    struct report *report, *next;

    TAILQ_FOREACH_SAFE (report, &node_modules(g)->reports->all, link, next)
        report_free(report);
    free(node_modules(g)->reports);
}

struct report *report_find(const struct stream *s, uint64_t fp)
{
    const struct id_slot *slot = id_map_next(&s->reports_by_fp, fp, NULL);

    return slot != NULL ? id_slot_pointer(slot) : NULL;
}

struct report *report_next_of_alert(const struct report *report, const struct report *after)
{
    const struct stream *s = after != NULL ? TAILQ_NEXT(after->stream, site_link)
                                           : TAILQ_FIRST(&report->stream->site->streams);
    struct report *same = NULL;

    for (; s != NULL && same == NULL; s = TAILQ_NEXT(s, site_link))
        same = s == report->stream ? unconst(report) : report_find(s, report->fp);
    return same;
}

struct report *report_first(const struct global *g)
{
    return TAILQ_FIRST(&node_modules(g)->reports->all);
}

struct report *report_next(const struct report *report)
{
    return TAILQ_NEXT(report, link);
}

void report_cursor_init(struct global *g, struct report_cursor *c)
{
    c->next = report_first(g);
    TAILQ_INSERT_TAIL(&node_modules(g)->reports->cursors, c, link);
}

void report_cursor_clear(struct global *g, struct report_cursor *c)
{
    TAILQ_REMOVE(&node_modules(g)->reports->cursors, c, link);
}

size_t report_count(const struct global *g)
{
    return node_modules(g)->reports->n;
}

uint64_t reports_version(const struct global *g)
{
    return node_modules(g)->reports->next_order;
}

void reports_note_change(struct global *g)
{
    node_modules(g)->reports->next_order++;
}

struct report *report_first_resolved(const struct global *g)
{
    return TAILQ_FIRST(&node_modules(g)->reports->ended);
}

void report_requeue_resolved(struct global *g, struct report *report)
{
    TAILQ_REMOVE(&node_modules(g)->reports->ended, report, ended_link);
    TAILQ_INSERT_TAIL(&node_modules(g)->reports->ended, report, ended_link);
}

static void add_to_stream(struct global *g, struct report *report, struct stream *s)
{
    report->stream = s;
    id_map_add(&s->reports_by_fp, report->fp, (uintptr_t)report);
    TAILQ_INSERT_TAIL(&node_modules(g)->reports->all, report, link);
    TAILQ_INSERT_TAIL(&s->reports, report, stream_link);
    s->firing_n += report->s.firing;
    node_modules(g)->reports->n++;
}

static struct report *report_make(struct global *g, struct stream *s, uint64_t fp)
{
    struct report *report = xcalloc(1, sizeof(*report));

    report->fp = fp;
    report->alert_id = firing_alert_id(str_from(s->site->name), fp);
    report->orphan_mono_ms = -1;
    add_to_stream(g, report, s);
    return report;
}

static void set_state(struct report *report, const struct report_state *s)
{
    report->stream->firing_n -= report->s.firing;
    report->stream->firing_n += s->firing;
    report->edge_suppressed = s->suppressed.n > 0;
    report->silenced_by_copy = false;
    report_copy_state(report, s);
    report->follows_copy = report_cites_copy(report);
}

/* ---- deciding which reports hold an incident open ---- */

bool stream_is_fully_received(const struct stream *s)
{
    const struct stream_position *at = stream_known(s);

    if (s->high_epoch == at->epoch)
        return at->epoch > 0 && at->cursor >= s->high;
    return s->high_epoch > at->epoch && s->high == 0;
}

bool report_is_duplicate(const struct report *report, const struct incident *of)
{
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (same == report)
            break;
        if (same->holds_open && (of == NULL || same->incident == of))
            return true;
    }
    return false;
}

const struct report *report_resolved_elsewhere(const struct report *report)
{
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (str_eq_c(same->s.reason, "timeout") && !row_is_expired_event(&same->s))
            continue;
        if (stream_live(same->stream) && !same->s.firing &&
            report_start_wall_ms(report) <= same->s.ends_wall_ms)
            return same;
    }
    return NULL;
}

bool report_is_firing_elsewhere(const struct report *report)
{
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (same->s.firing)
            return true;
    }
    return false;
}

int64_t report_start_wall_ms(const struct report *report)
{
    return start_is_in_future(report->s.starts_wall_ms,
                              max_i64(report->s.first_seen_wall_ms, report->changed_wall_ms))
               ? report->s.first_seen_wall_ms
               : report->s.starts_wall_ms;
}

static bool has_sender_labels(const struct report_state *row)
{
    return labels_get(row->labels, STR("dedup_key")).n > 0 &&
           labels_get(row->labels, STR("sender")).n > 0;
}

bool report_is_from_sender(const struct report *report)
{
    return has_sender_labels(&report->s);
}

bool row_is_expired_event(const struct report_state *row)
{
    return str_eq_c(row->reason, "timeout") && has_sender_labels(row);
}

bool row_end_is_conclusive(const struct report_state *row)
{
    return str_eq_c(row->reason, "explicit") || row_is_expired_event(row);
}

bool report_stale(const struct report *report)
{
    return report->s.firing && !stream_live(report->stream);
}

bool report_cites_copy(const struct report *report)
{
    struct str cause = report->s.suppressed, prefix = STR("silence:");

    return str_starts(cause, prefix) && silence_is_copy_id(str_sub(cause, prefix.n, cause.n));
}

struct str report_site(const struct report *report)
{
    return labels_get(report->s.labels, STR("site"));
}

static void set_doubt(struct report *report, bool doubted)
{
    report->stream->doubted_n += (size_t)doubted - report->doubted;
    report->doubted = doubted;
}

/* The end of an earlier firing says nothing about the firing in `report`. */
static bool casts_doubt(const struct report *ended, const struct report *report)
{
    if (ended->s.ends_wall_ms > 0 && ended->s.ends_wall_ms < report_start_wall_ms(report))
        return false;
    return row_end_is_conclusive(&ended->s) ||
           ended->s.starts_wall_ms + MS_PER_MIN >= report_start_wall_ms(report);
}

/* Marks the firing reports for the same alert in the site's other streams as doubted, because
 * `report` has been resolved.
 *
 * The flag is stored only once the other stream is silent, so the usual case, in which both edges
 * resolve the alert within seconds, causes no extra write. reports_review_site decides after the
 * whole slice of the batch whether to release the reports, because the next row may report the
 * alert as firing again. */
static void doubt_others(struct global *g, const struct report *report, struct out *out)
{
    for (struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (same == report || !same->s.firing || !casts_doubt(report, same))
            continue;
        set_doubt(same, true);
        if (!stream_live(same->stream))
            report_put(g, same, out);
    }
}

void reports_on_heard(struct global *g, struct stream *s, bool was_silent, struct out *out)
{
    struct report *report;

    if (s->doubted_n > 0) {
        TAILQ_FOREACH (report, &s->reports, stream_link) {
            if (!report->doubted)
                continue;
            set_doubt(report, false);
            if (was_silent) /* The flag is stored only for silent streams. */
                report_put(g, report, out);
        }
    }
}

void reports_on_silent_stream(struct global *g, struct stream *s, struct out *out)
{
    struct report *report;

    if (s->doubted_n > 0) {
        TAILQ_FOREACH (report, &s->reports, stream_link) {
            if (report->doubted)
                report_put(g, report, out);
        }
    }
    reports_review_stream(g, s, out);
}

/* ---- applying rows ---- */

static bool newer(const struct report_state *a, const struct report_state *b)
{
    return a->epoch != b->epoch ? a->epoch > b->epoch : a->seq > b->seq;
}

static enum report_change classify_change(const struct global *g, const struct report *report,
                                          const struct report_state *row, bool known)
{
    const struct report_state *old = &report->s;

    if (!row->firing)
        return known && !old->firing && old->episode == row->episode && old->epoch == row->epoch
                   ? REPORT_REFRESHED
                   : REPORT_RESOLVED;
    if (!known || !old->firing || row_follows_unobserved_gap(g, report, row))
        return REPORT_OPENED;
    /* The rows that ended one episode and began the next were skipped, for example by the relay. */
    if (old->epoch == row->epoch && old->episode < row->episode && row->episode < row->seq)
        return REPORT_OPENED;
    /* An edge that was restored from a backup reuses episode numbers in its new epoch. */
    if ((old->episode != row->episode ||
         (old->epoch != row->epoch && old->starts_wall_ms != row->starts_wall_ms)) &&
        !str_eq_c(row->reason, "refresh"))
        return REPORT_OPENED;
    if ((old->suppressed.n > 0) != (row->suppressed.n > 0))
        return row->suppressed.n > 0 ? REPORT_SUPPRESSED : REPORT_UNSUPPRESSED;
    return REPORT_REFRESHED;
}

static const char *const change_names[] = {
    [REPORT_OPENED] = "firing",
    [REPORT_RESOLVED] = "resolved",
    [REPORT_REFRESHED] = "refreshed",
    [REPORT_SUPPRESSED] = "suppressed",
    [REPORT_UNSUPPRESSED] = "unsuppressed",
    [REPORT_RELEASED] = "released",
    [REPORT_HELD] = "held",
};

/* Updates the report's entries in the two eviction lists, which hold the resolved reports and the
 * resolved reports without an incident. */
static void update_eviction_lists(struct global *g, struct report *report)
{
    if (report->ended)
        TAILQ_REMOVE(&node_modules(g)->reports->ended, report, ended_link);
    report->ended = !report->s.firing;
    if (report->ended)
        TAILQ_INSERT_TAIL(&node_modules(g)->reports->ended, report, ended_link);
    if (report->orphan_mono_ms >= 0)
        TAILQ_REMOVE(&node_modules(g)->reports->orphans, report, orphan_link);
    report->orphan_mono_ms = -1;
    if (report->ended && report->incident == NULL) {
        report->orphan_mono_ms = node_now(g).mono_ms;
        TAILQ_INSERT_TAIL(&node_modules(g)->reports->orphans, report, orphan_link);
    }
}

/* Copies the row into the report. Returns the kind of change. */
static enum report_change apply_row(struct global *g, struct report *report,
                                    const struct report_state *row, bool known)
{
    enum report_change change = classify_change(g, report, row, known);

    episodes_apply(g, report, row, known, change == REPORT_OPENED);
    if (known && !report->s.firing && change != REPORT_REFRESHED &&
        row_end_is_conclusive(&report->s)) {
        report->previous_starts_wall_ms = report->s.starts_wall_ms;
        report->previous_ends_wall_ms = report->s.ends_wall_ms;
    }
    set_state(report, row);
    set_doubt(report, false);
    report->changed_order = ++node_modules(g)->reports->next_order;
    report->changed_wall_ms = node_now(g).wall_ms;
    if (change == REPORT_OPENED)
        report->opened_mono_ms = node_now(g).mono_ms;
    report->holds_open = report_accept(g, report, change != REPORT_OPENED);
    return change;
}

/* Records a change in the ledger and in the database. Runs after the report has been assigned to
 * its incident. */
static void record_change(struct global *g, struct report *report, enum report_change change,
                          struct out *out)
{
    if (change == REPORT_RESOLVED)
        doubt_others(g, report, out);
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_APPLIED,
                                         .site = report_reporting_site(report),
                                         .stream = str_from(report->stream->uuid),
                                         .node = str_from(report->stream->node),
                                         .fp = report->fp,
                                         .epoch = report->s.epoch,
                                         .seq = report->s.seq,
                                         .ver = change == REPORT_REFRESHED
                                                    ? 0
                                                    : labels_fingerprint(report->s.labels),
                                         .incident = incident_id_of(report),
                                         .what = report->s.suppressed,
                                         .cause = str_from(change_names[change]),
                                         .reason = report->s.reason});
    update_eviction_lists(g, report);
    report_put(g, report, out);
}

/* Returns whether the live lane has delivered a later episode before this resolve. */
static bool is_overtaken_resolve(const struct report *report, const struct report_state *row)
{
    if (!report->s.firing || row->firing)
        return false;
    /* A relayed row has already accounted for the earlier episodes. */
    if (report->s.is_relayed)
        return false;
    return row->epoch == report->s.epoch && row->episode < report->s.episode;
}

/* R1: for the incident, a firing report counts only while it is not released. */
static enum report_change change_for_incident(const struct report *report,
                                              enum report_change change, bool was_released)
{
    if (report->s.firing && !report->holds_open)
        return REPORT_RELEASED;
    if (was_released && report->holds_open && change != REPORT_OPENED)
        return REPORT_HELD;
    return change;
}

bool report_apply(struct global *g, struct stream *s, uint64_t fp, const struct report_state *row,
                  struct out *out)
{
    struct report *report = report_find(s, fp);
    bool known = report != NULL, was_released = known && report->s.firing && !report->holds_open;
    enum report_change change;

    if (known && !newer(row, &report->s)) {
        if (is_overtaken_resolve(report, row)) {
            node_events(g)->on_past_episode(g, report, row, out);
            reports_compare(g, report, row, out);
        }
        return false;
    }
    if (!known)
        report = report_make(g, s, fp);
    change = apply_row(g, report, row, known);
    node_events(g)->on_report(g, report, change_for_incident(report, change, was_released), out);
    record_change(g, report, change, out);
    reports_compare(g, report, &report->s, out);
    return true;
}

static struct str row_key(const struct report *report, char *b, size_t size)
{
    int n = snprintf(b, size, "%s %016lx", report->stream->uuid, report->fp);

    assert(n > 0 && (size_t)n < size);
    return (struct str){.p = b, .n = (size_t)n};
}

#define REPORT_KEY_SIZE (STREAM_UUID_MAX + 1 + 16 + 1)

static void put_incident(struct json_writer *w, const struct report *report)
{
    json_put_str(w, "incident", incident_id_of(report));
    json_put_flag(w, "spans_gap", report->suppression.spans_gap);
    if (report_is_inhibited(report))
        json_put_u64(w, "inhibition", report->suppression.inhibition);
    if (report_has_suppressed_standing(report))
        json_put_u64(w, "standing", report->suppression.standing);
    if (report->suppression.ended_wall_ms != 0)
        json_put_i64(w, "unsuppressed_ms", report->suppression.ended_wall_ms);
}

void report_put(const struct global *g, struct report *report, struct out *out)
{
    char key[REPORT_KEY_SIZE];
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w;

    if (node_context(g)->dry_run)
        return;
    json_begin(&w, &b);
    json_put_u64(&w, "epoch", report->s.epoch);
    report_row_write(&w, &report->s);
    JSON_PUT(&w, kv_bool("doubted", report->doubted),
             kv_bool("released", report->s.firing && !report->holds_open),
             KV("order", report->changed_order), KV("changed_ms", report->changed_wall_ms));
    put_incident(&w, report);
    if (report->joined.episode != report->s.episode || report->joined.epoch != report->s.epoch)
        JSON_PUT(&w, KV("joined_epoch", report->joined.epoch),
                 KV("joined_episode", report->joined.episode));
    report_firing_write(&w, g, report);
    out_put(out, GLOBAL_ROW_REPORT, row_key(report, key, sizeof(key)), json_end(&w));
}

/* Deletes the report's row and removes the report from its stream and from the table. */
static void remove_from_stream(struct global *g, struct report *report, struct out *out)
{
    char key[REPORT_KEY_SIZE];
    struct report_cursor *c;

    out_delete(out, GLOBAL_ROW_REPORT, row_key(report, key, sizeof(key)));
    set_doubt(report, false);
    report->stream->firing_n -= report->s.firing;
    id_map_drop(&report->stream->reports_by_fp, report->fp, (uintptr_t)report);
    TAILQ_REMOVE(&report->stream->reports, report, stream_link);
    TAILQ_FOREACH (c, &node_modules(g)->reports->cursors, link) {
        if (c->next == report)
            c->next = report_next(report);
    }
    TAILQ_REMOVE(&node_modules(g)->reports->all, report, link);
    node_modules(g)->reports->n--;
}

void report_delete(struct global *g, struct report *report, struct out *out)
{
    if (report->orphan_mono_ms >= 0)
        TAILQ_REMOVE(&node_modules(g)->reports->orphans, report, orphan_link);
    if (report->ended)
        TAILQ_REMOVE(&node_modules(g)->reports->ended, report, ended_link);
    remove_from_stream(g, report, out);
    report_free(report);
}

void report_move(struct global *g, struct report *report, struct stream *to, struct out *out)
{
    bool doubted = report->doubted;

    assert(report->s.firing && to->site == report->stream->site &&
           report_find(to, report->fp) == NULL);
    remove_from_stream(g, report, out);
    report->s.epoch = report->joined.epoch = 0;
    report->joined.episode = report->s.episode;
    report->firing.first = report->firing.last = report->joined;
    add_to_stream(g, report, to);
    set_doubt(report, doubted);
    report_put(g, report, out);
}

int64_t report_table_tick(struct global *g, struct out *out)
{
    struct report *report, *next;

    TAILQ_FOREACH_SAFE (report, &node_modules(g)->reports->orphans, orphan_link, next) {
        if (report->orphan_mono_ms + REPORT_ORPHAN_MS > node_now(g).mono_ms)
            return report->orphan_mono_ms + REPORT_ORPHAN_MS;
        if (report->incident == NULL && !report_is_tombstone(g, report)) {
            report_delete(g, report, out);
        } else { /* Its incident or report_tombstones_purge deletes the report. */
            TAILQ_REMOVE(&node_modules(g)->reports->orphans, report, orphan_link);
            report->orphan_mono_ms = -1;
        }
    }
    return TIME_NEVER;
}

/* ---- restoring from the database ---- */

static struct report_suppression read_suppression(const struct json_view *o)
{
    struct report_suppression ret = {.standing = STANDING_UNSUPPRESSED};
    uint64_t standing = 0, inhibition = 0;

    if (JSON_GET(o, NULL, INTO("standing", &standing), INTO("spans_gap", &ret.spans_gap),
                 INTO("unsuppressed_ms", &ret.ended_wall_ms)) == 0 &&
        standing < STANDINGS)
        ret.standing = (enum standing)standing;
    if (JSON_GET(o, NULL, INTO("inhibition", &inhibition)) == 0 && inhibition < STANDINGS)
        ret.inhibition = (enum standing)inhibition;
    return ret;
}

static bool restore_report(struct global *g, struct stream *s, uint64_t fp,
                           const struct json_view *o, struct arena *a)
{
    struct report_state state;
    struct report_row_limits limits = {0};
    struct str incident = STR_EMPTY, site = str_from(s->site->name);
    uint64_t epoch = 0, order = 0, joined_epoch, joined_episode;
    int64_t changed = 0;
    bool doubted = false, released = false;
    struct report *report;

    if (report_row_read(o, site, a, &state, &limits, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("epoch", &epoch), INTO("order", &order),
                 INTO("changed_ms", &changed), INTO("doubted", &doubted),
                 INTO("released", &released), INTO("incident", &incident)) < 0 ||
        report_find(s, fp) != NULL)
        return false;
    /* The site was permitted when the row was stored. */
    report_row_set_site(&state, site, identity_name_valid(state.for_site) ? state.for_site : site,
                        a);
    state.epoch = joined_epoch = epoch;
    joined_episode = state.episode;
    if (JSON_GET(o, NULL, INTO("joined_epoch", &joined_epoch),
                 INTO("joined_episode", &joined_episode)) < 0)
        return false;
    report = report_make(g, s, fp);
    set_state(report, &state);
    report->joined.epoch = joined_epoch;
    report->joined.episode = joined_episode;
    report->changed_wall_ms = changed;
    report->suppression = read_suppression(o);
    report_firing_restore(g, report, o);
    set_doubt(report, doubted && state.firing);
    report->holds_open = state.firing && !released;
    report->changed_order = order;
    if (incident.n > 0)
        report->restored_incident = xstrndup(incident.p, incident.n);
    if (order > node_modules(g)->reports->next_order)
        node_modules(g)->reports->next_order = order;
    return true;
}

bool report_restore(struct global *g, const struct row_op *row, struct arena *a)
{
    size_t space = str_find_char(row->key, ' ');
    struct stream *s = stream_find(g, str_sub(row->key, 0, space));
    const struct json_view *o = NULL;
    uint64_t fp;

    return s != NULL && str_to_hex_u64(str_sub(row->key, space + 1, row->key.n), &fp) &&
           json_view_parse_object(row->value, a, &o, NULL) == 0 && restore_report(g, s, fp, o, a);
}

/* Recomputes the `doubted` flag, which is not stored for live streams. The report is doubted if
 * another stream resolved the alert after the report's last change. If the report's stream is still
 * alive, its next request clears the flag before the flag has any effect. */
static void restore_doubt(struct report *report)
{
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (same != report && !same->s.firing && same->changed_order > report->changed_order &&
            casts_doubt(same, report))
            set_doubt(report, true);
    }
}

void report_table_start(struct global *g)
{
    for (struct report *report = report_first(g); report != NULL; report = report_next(report)) {
        if (report->s.firing && stream_live(report->stream))
            restore_doubt(report);
        if (report->s.firing)
            report_find_resolve(g, report);
        /* report_table_tick skips the reports that have rejoined their incident by then. */
        update_eviction_lists(g, report);
    }
}
