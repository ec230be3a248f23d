#include "global/core/api/federation/ingest.h"

#include "common/base/json/json_fields.h"
#include "common/core/api/response.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/model/site_label.h"
#include "global/core/api/federation/federation_internal.h"
#include "global/core/api/federation/relay_message.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/sites/clock_skew.h"
#include "global/core/cluster/sites/federation_codec.h"
#include "global/core/cluster/sites/reported_alert_row.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stale_reports.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/health/status/self_check.h"
#include "global/core/incidents/lifecycle/generations.h"
#include "global/core/incidents/standby/resume_after_standby.h"

#include <errno.h>

/* Maximum number of queued batches, which stay in memory. When the queue is full, a batch is
 * applied immediately without slicing. */
#define JOBS_MAX 16
#define SLICE_ROWS 200
#define SLICE_ROWS_MIN 50
#define SLICE_FAST_MS 20
#define SLICE_SLOW_MS 100
/* Maximum wait for the previous slice to be committed, in case the disk hangs. */
#define SLICE_WAIT_MS MS_PER_S

struct ingest {
    TAILQ_HEAD(ingest_jobs, ingest_job) jobs; /* Batches that are being applied in slices. */
    size_t jobs_n;
    size_t rows;  /* Rows per slice. Grows when commits are fast and shrinks when they are slow. */
    uint64_t txn; /* Transaction of the last slice, or 0 if it wrote nothing. */
    int64_t applied_mono_ms; /* When the last slice was applied. */
};

struct batch_row {
    const struct row_kind *kind;
    uint64_t fp;
    struct report_state state;
    /* The version under which the edge originally sent this row, if it is resending the row after
     * its database lost data. Both are 0 otherwise. */
    uint64_t was_epoch, was_seq;
    const struct json_view *report; /* Only a probe has one. */
};

static bool apply_episode(struct global *g, struct stream *s, const struct batch_row *row,
                          struct out *out)
{
    return report_apply(g, s, row->fp, &row->state, out);
}

static bool apply_probe(struct global *g, struct stream *s, const struct batch_row *row,
                        struct out *out)
{
    self_check_on_probe(g, s, row->report, out);
    return true;
}

/* The kinds of rows that edges send. `apply` returns false if the row was already known. To add a
 * kind, add an entry here, send it from the edge with spool_append, and describe it in
 * docs/formats/federation.md. */
static const struct row_kind {
    const char *name;
    bool (*apply)(struct global *g, struct stream *s, const struct batch_row *row, struct out *out);
} kinds[] = {
    {"episode", apply_episode}, /* The relay expects this entry first. */
    {"probe", apply_probe},
};

/* A parsed and validated batch. Its strings are in the arena of its ingest_job. */
struct batch {
    uint64_t epoch, from, to;
    bool live, start, settled;
    struct batch_row *rows;
    size_t rows_n;
    uint64_t (*voids)[2];
    size_t voids_n;
    /* Sequence number of the first row of an unknown kind, or 0 if there is none. */
    uint64_t unknown_seq;
    struct report_row_limits limits;
};

/* ---- parsing and validation ---- */

static int read_header(const struct json_view *o, struct batch *b, struct err *err)
{
    struct str lane = STR_EMPTY;

    if (JSON_GET(o, err, INTO("epoch", &b->epoch), INTO("from", &b->from), INTO("to", &b->to),
                 INTO("lane", &lane), INTO("start", &b->start), INTO("settled", &b->settled)) < 0)
        return -EINVAL;
    b->live = str_eq_c(lane, "live");
    if (!b->live && !str_eq_c(lane, "backlog"))
        return err_set(err, -EINVAL, "lane: must be \"live\" or \"backlog\"");
    if (b->epoch == 0 || b->epoch > INT64_MAX || b->from == 0 || b->from > b->to ||
        b->to > INT64_MAX)
        return err_set(err, -EINVAL, "\"epoch\", \"from\" or \"to\" is out of range");
    return 0;
}

static const struct row_kind *find_kind(struct str name)
{
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        if (str_eq_c(name, kinds[i].name))
            return &kinds[i];
    }
    return NULL;
}

void ingest_put_kinds(struct json_writer *w)
{
    json_key_array(w, "kinds");
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        json_add_str(w, str_from(kinds[i].name));
    json_close_array(w);
}

static int read_row(const struct json_view *o, struct str site, struct arena *a, struct batch *b,
                    struct err *err)
{
    struct batch_row *row = &b->rows[b->rows_n];
    struct str kind = STR_EMPTY, fp = STR_EMPTY;
    uint64_t seq = 0;

    if (!json_view_is(o, JSON_OBJECT))
        return err_set(err, -EINVAL, "rows: must be an array of objects");
    if (JSON_GET(o, err, INTO("kind", &kind), INTO("seq", &seq)) < 0)
        return -EINVAL;
    row->kind = find_kind(kind);
    if (row->kind == NULL) {
        if (b->unknown_seq == 0)
            b->unknown_seq = seq;
        return 0;
    }
    if (JSON_GET(o, err, INTO("fp", &fp), INTO("was_epoch", &row->was_epoch),
                 INTO("was_seq", &row->was_seq), INTO_OBJECT("report", &row->report)) < 0 ||
        report_row_read(o, site, a, &row->state, &b->limits, err) < 0)
        return -EINVAL;
    if (!str_to_hex_u64(fp, &row->fp))
        return err_set(err, -EINVAL, "fp: must be 16 hexadecimal digits");
    row->state.epoch = b->epoch;
    b->rows_n++;
    return 0;
}

static int read_rows(const struct json_view *o, struct str site, struct arena *a, struct batch *b,
                     struct err *err)
{
    const struct json_view *rows = NULL;
    size_t n;

    if (JSON_GET(o, err, INTO_ARRAY("rows", &rows)) < 0)
        return -EINVAL;
    n = json_view_count(rows);
    if (n > BATCH_ROWS_MAX)
        return err_set(err, -EINVAL, "rows: too many elements (maximum %d)", BATCH_ROWS_MAX);
    b->rows = ARENA_ARRAY(a, struct batch_row, n + 1);
    for (size_t i = 0; i < n; i++) {
        if (read_row(&rows->v[i], site, a, b, err) < 0)
            return -EINVAL;
    }
    return 0;
}

static int read_voids(const struct json_view *o, struct arena *a, struct batch *b, struct err *err)
{
    const struct json_view *voids = NULL;
    size_t n;

    if (JSON_GET(o, err, INTO_ARRAY("voids", &voids)) < 0)
        return -EINVAL;
    n = json_view_count(voids);
    if (n > BATCH_VOIDS_MAX)
        return err_set(err, -EINVAL, "voids: too many elements (maximum %d)", BATCH_VOIDS_MAX);
    b->voids = arena_alloc_array(a, n + 1, sizeof(*b->voids));
    for (size_t i = 0; i < n; i++) {
        const struct json_view *v = &voids->v[i];

        if (!json_view_is(v, JSON_ARRAY) || v->n != 2)
            return err_set(err, -EINVAL, "voids: each element must be an array of two numbers");
        for (size_t j = 0; j < 2; j++) {
            if (!json_view_u64(&v->v[j], &b->voids[i][j]) || b->voids[i][j] == 0)
                return err_set(err, -EINVAL, "voids: sequence numbers must be positive integers");
        }
    }
    b->voids_n = n;
    return 0;
}

/* Checks that the rows and voids are in ascending order and together cover each sequence number in
 * [from, to] exactly once. */
static int check_coverage(const struct batch *b, struct err *err)
{
    uint64_t next = b->from;
    size_t r = 0, v = 0;

    while (r < b->rows_n || v < b->voids_n) {
        if (r < b->rows_n && b->rows[r].state.seq == next) {
            next++;
            r++;
        } else if (v < b->voids_n && b->voids[v][0] == next && b->voids[v][1] >= next &&
                   b->voids[v][1] <= b->to) {
            next = b->voids[v++][1] + 1;
        } else {
            return err_set(err, -EINVAL,
                           "\"rows\" and \"voids\" must cover the range between \"from\" and "
                           "\"to\" in order; expected sequence number %lu",
                           next);
        }
    }
    return next == b->to + 1
               ? 0
               : err_set(err, -EINVAL,
                         "\"rows\" and \"voids\" must end at the sequence number given in \"to\"");
}

static int read_batch(const struct json_view *o, struct str site, struct arena *a, struct batch *b,
                      struct err *err)
{
    if (read_header(o, b, err) < 0 || read_rows(o, site, a, b, err) < 0 ||
        read_voids(o, a, b, err) < 0)
        return -EINVAL;
    return b->unknown_seq == 0 ? check_coverage(b, err) : 0;
}

/* Sets the row's site, and converts the time at which the edge first saw the alert to this node's
 * clock, which may differ. */
static void complete_row(struct global *g, const struct stream *s, struct report_state *row,
                         struct arena *a)
{
    const struct labels sent = row->sent_labels;
    bool names_other_site = row->for_site.n > 0 && !str_eq_c(row->for_site, s->site->name);

    hub_place_row(g, s, row, a);
    node_modules(g)->federation_counts->site_forbidden += names_other_site && !row->via_hub;
    node_modules(g)->federation_counts->site_overwritten +=
        labels_name_other_site(sent, labels_get(row->labels, STR(SITE_LABEL)));
    row->first_seen_wall_ms = clocks_translate(s, row->first_seen_wall_ms);
}

/* ---- stream positions ---- */

/* Advances the stream's position past the batch. The batch either moves the cursor, extends the
 * window of live rows ahead of the cursor, or starts a new window. Returns false and leaves the
 * position unchanged if rows before the batch are missing. */
static bool advance_position(const struct batch *b, struct stream_position *at)
{
    if (b->from <= at->cursor + 1) {
        at->cursor = b->to > at->cursor ? b->to : at->cursor;
    } else if (b->live && at->live_to != 0 && at->live_from <= b->from &&
               b->from <= at->live_to + 1) {
        /* This branch also handles a repeated `start` batch, which must not shrink the window. */
        at->live_to = b->to > at->live_to ? b->to : at->live_to;
    } else if (b->live && b->start) {
        at->live_from = b->from;
        at->live_to = b->to;
    } else {
        return false;
    }
    if (at->live_to != 0 && at->cursor + 1 >= at->live_from) {
        /* The cursor has reached the live window, so merge the two. */
        at->cursor = at->live_to > at->cursor ? at->live_to : at->cursor;
        at->live_from = at->live_to = 0;
    }
    return true;
}

/* Returns whether the position shows that the row was already received. Other duplicates are
 * detected by the report's version when the row is applied. */
static bool was_received(const struct stream_position *at, uint64_t seq)
{
    if (seq <= at->cursor)
        return true;
    return at->live_to != 0 && at->live_from <= seq && seq <= at->live_to;
}

/* ---- limits and responses ---- */

static void note_duplicate(struct global *g, const struct stream *s, const struct batch_row *row,
                           struct str cause, struct out *out)
{
    node_modules(g)->federation_counts->rows_duplicate++;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_DUPLICATE,
                                         .cause = cause,
                                         .site = str_from(s->site->name),
                                         .stream = str_from(s->uuid),
                                         .fp = row->fp,
                                         .epoch = row->state.epoch,
                                         .seq = row->state.seq});
}

/* Returns whether the report table has room for the batch. Normally only firing alerts count toward
 * the limit. A resolved row may free space itself or precede rows that do, and resolved reports are
 * evicted as soon as the table fills up. */
static bool has_room_for(const struct global *g, const struct stream *s, const struct batch *b)
{
    size_t limit = node_context(g)->limits.reports_max, added = 0, firing = 0;

    if (report_count(g) + b->rows_n <= limit)
        return true;
    /* Resolved reports cannot be evicted while another edge reports their alert as firing. If the
     * table has grown this far, reject new resolved reports too. */
    if (report_count(g) > 2 * limit + BATCH_ROWS_MAX)
        limit = 0;
    for (size_t i = 0; i < b->rows_n; i++) {
        const struct batch_row *row = &b->rows[i];

        added += row->kind->apply == apply_episode && (row->state.firing || limit == 0) &&
                 report_find(s, row->fp) == NULL;
    }
    for (const struct stream *it = stream_first(g); it != NULL && added > 0; it = stream_next(it))
        firing += it->firing_n;
    return firing + added <= limit;
}

static void send_receipt(struct global *g, const struct engine_request *r,
                         const struct stream_position *at, struct out *out)
{
    struct engine_reply reply = response_json(r->id, 200, STR_EMPTY);
    struct json_writer *w = response_begin(out);

    wire_put_position(w, at);
    ingest_put_kinds(w);
    reply.body = json_finish(w);
    global_reply_stored(g, out, &reply);
}

static void reject_with_position(struct global *g, const struct engine_request *r,
                                 enum rejection_cause why, uint64_t epoch, uint64_t cursor,
                                 struct out *out)
{
    struct json_writer *w = response_begin(out);

    global_count_rejection(g, out, r, why);
    JSON_PUT(w, KV("error", rejection_name(why)), KV("epoch", epoch), KV("cursor", cursor));
    out_reply_json(out, r->id, 409, json_finish(w));
}

static void reject_unknown_kind(struct global *g, const struct engine_request *r, uint64_t seq,
                                struct out *out)
{
    struct json_writer *w = response_begin(out);

    global_count_rejection(g, out, r, REJECTED_UNKNOWN_KIND);
    JSON_PUT(w, KV("error", STR("unknown_kind")), KV("seq", seq));
    ingest_put_kinds(w);
    out_reply_json(out, r->id, 422, json_finish(w));
}

/* ---- slices ---- */

/* A batch that is being applied. `b` holds the remaining part, so its `from` and `rows` advance
 * with each slice. */
struct ingest_job {
    TAILQ_ENTRY(ingest_job) link;
    struct engine_request request; /* The request to respond to. Its body and query are not kept. */
    char stream[STREAM_UUID_MAX + 1];
    struct arena *arena;
    struct batch b;
};

static void job_free(struct ingest_job *j)
{
    arena_free(j->arena);
    free(j);
}

/* Returns whether a firing row is outdated because the edge resent it from an old backup. This is
 * the case if the edge later reported the alert as resolved, either to this node or to another
 * node. The report to another node matters if this node was restored from a backup too. */
static bool is_outdated_resend(const struct global *g, struct stream *s,
                               const struct batch_row *row, struct arena *a)
{
    const struct report *report;
    struct report reported = {.stream = s, .fp = row->fp, .s = row->state};

    if (row->was_epoch == 0 || !row->state.firing)
        return false;
    report = report_find(s, row->fp);
    if (report != NULL && report->s.firing)
        return false;
    if (report != NULL && (report->s.epoch != row->was_epoch ? report->s.epoch > row->was_epoch
                                                             : report->s.seq > row->was_seq))
        return true;
    reported.alert_id = firing_alert_id(str_from(s->site->name), row->fp);
    return row->kind->apply == apply_episode && incident_ended_since(g, &reported, a);
}

/* Applies the rows of one slice and advances the stream's position. If the slice is rejected, sends
 * the error response and returns false. */
static bool apply_slice(struct global *g, const struct engine_request *r, struct stream *s,
                        const struct batch *b, struct out *out)
{
    struct stream_position before =
        b->epoch == s->at.epoch ? s->at : (struct stream_position){.epoch = b->epoch};
    struct stream_position at = before;

    if (b->epoch < s->at.epoch) {
        reject_with_position(g, r, REJECTED_FENCED, s->at.epoch, 0, out);
        return false;
    }
    if (!advance_position(b, &at)) {
        reject_with_position(g, r, REJECTED_NEED_BASE, b->epoch, at.cursor, out);
        return false;
    }
    if (!has_room_for(g, s, b)) {
        reports_note_change(g); /* Make lifecycle/retention.c try again to evict reports. */
        global_reject(g, out, r, REJECTED_TOO_MANY_REPORTS, 503, NULL);
        return false;
    }
    s->settled = b->settled;
    if (memcmp(&at, &s->at, sizeof(at)) != 0) {
        s->at = at;
        stream_changed(g, s, out);
    }
    for (size_t i = 0; i < b->rows_n; i++) {
        const struct batch_row *row = &b->rows[i];
        bool unseen = !was_received(&before, row->state.seq);

        if (unseen && is_outdated_resend(g, s, row, out_arena(out)))
            note_duplicate(g, s, row, STR("overruled"), out);
        else if (unseen && row->kind->apply(g, s, row, out))
            node_modules(g)->federation_counts->rows_applied++;
        else
            note_duplicate(g, s, row, STR_EMPTY, out);
    }
    reports_review_site(g, s->site, out);
    return true;
}

/* Applies up to `rows` rows of the job's batch, and skips the voids around them. Returns true if
 * the job is finished, because the batch is complete or was rejected. */
static bool run_job(struct global *g, struct ingest_job *j, size_t rows, struct out *out)
{
    struct stream *s = stream_find(g, str_from(j->stream));
    struct batch *b = &j->b, slice = *b;

    if (s == NULL) {
        global_reject(g, out, &j->request, REJECTED_TOO_MANY_STREAMS, 503, NULL);
        return true;
    }
    if (rows < b->rows_n) {
        slice.rows_n = rows;
        slice.to = b->rows[rows].state.seq - 1;
    }
    if (!apply_slice(g, &j->request, s, &slice, out))
        return true;
    b->rows += slice.rows_n;
    b->rows_n -= slice.rows_n;
    b->from = slice.to + 1;
    b->start = false;
    if (b->from <= b->to)
        return false;
    standby_on_progress(g, s, out);
    send_receipt(g, &j->request, &s->at, out);
    return true;
}

/* Returns true if the last slice is committed, or if the database is failing so that waiting is
 * pointless. */
static bool last_slice_settled(const struct global *g)
{
    return node_context(g)->failing ||
           deferred_stored_txn(node_context(g)->deferred) >= node_modules(g)->ingest->txn;
}

/* Each slice waits until the previous one is committed. Applying many rows at once would delay
 * other requests, both during the step and while its transaction is being committed. */
int64_t ingest_run(struct global *g, struct out *out)
{
    struct ingest *t = node_modules(g)->ingest;
    struct ingest_job *j = TAILQ_FIRST(&t->jobs);
    int64_t took_ms = node_now(g).mono_ms - t->applied_mono_ms;

    if (j == NULL)
        return TIME_NEVER;
    if (!last_slice_settled(g) && took_ms < SLICE_WAIT_MS)
        return t->applied_mono_ms + SLICE_WAIT_MS;
    if (took_ms < SLICE_FAST_MS && t->rows < BATCH_ROWS_MAX)
        t->rows *= 2;
    else if (took_ms > SLICE_SLOW_MS && t->rows > SLICE_ROWS_MIN)
        t->rows /= 2;
    TAILQ_REMOVE(&t->jobs, j, link); /* Rotate the queue so that the streams take turns. */
    if (run_job(g, j, t->rows, out)) {
        t->jobs_n--;
        job_free(j);
    } else {
        TAILQ_INSERT_TAIL(&t->jobs, j, link);
    }
    /* A slice that contains only duplicates writes nothing. */
    t->txn = out_has_rows(out) ? out_txn(out) : 0;
    t->applied_mono_ms = node_now(g).mono_ms;
    if (TAILQ_EMPTY(&t->jobs))
        return TIME_NEVER;
    return last_slice_settled(g) ? node_now(g).mono_ms : t->applied_mono_ms + SLICE_WAIT_MS;
}

/* Slices that were already applied are not rolled back. The edge either sends the batch again or
 * learns the new position from a heartbeat response. */
void ingest_on_client_gone(struct global *g, uint64_t request_id)
{
    struct ingest_job *j;

    TAILQ_FOREACH (j, &node_modules(g)->ingest->jobs, link) {
        if (j->request.id != request_id)
            continue;
        TAILQ_REMOVE(&node_modules(g)->ingest->jobs, j, link);
        node_modules(g)->ingest->jobs_n--;
        job_free(j);
        return;
    }
}

size_t ingest_job_count(const struct global *g)
{
    return node_modules(g)->ingest->jobs_n;
}

struct ingest *ingest_new(void)
{
    struct ingest *t = xcalloc(1, sizeof(*t));

    t->rows = SLICE_ROWS;
    TAILQ_INIT(&t->jobs);
    return t;
}

void ingest_free(struct global *g)
{
    struct ingest_job *j, *next;

    TAILQ_FOREACH_SAFE (j, &node_modules(g)->ingest->jobs, link, next)
        job_free(j);
    free(node_modules(g)->ingest);
}

/* ---- rows from a peer ---- */

/* A peer keeps resolved alerts for much longer than they can affect an incident. */
static bool is_history(const struct global *g, const struct stream *s, const struct relay_row *row)
{
    return !row->state.firing && row->state.resolved_age_ms >= node_config(g)->reopen_window_ms &&
           report_find(s, row->fp) == NULL;
}

bool ingest_relayed(struct global *g, struct stream *s, const struct relay_stream *from,
                    struct out *out)
{
    const struct stream_position before = *stream_known(s);
    bool has_room = true;

    for (const struct relay_row *it = from->rows; it < from->rows + from->rows_n; it++) {
        struct batch_row row = {.kind = &kinds[0], .fp = it->fp, .state = it->state};

        if (row.state.epoch < before.epoch || is_history(g, s, it) ||
            (row.state.epoch == before.epoch && was_received(&before, row.state.seq)))
            continue;
        hub_place_row(g, s, &row.state, out_arena(out));
        if (has_room_for(g, s, &(struct batch){.rows = &row, .rows_n = 1}))
            node_modules(g)->federation_counts->rows_relayed += row.kind->apply(g, s, &row, out);
        else
            has_room = false;
    }
    if (!has_room) {
        node_modules(g)->federation_counts->relays_deferred++;
        reports_note_change(g);
    } else if (from->epoch != before.epoch ? from->epoch > before.epoch
                                           : from->cursor > before.cursor) {
        s->relayed = (struct stream_position){.epoch = from->epoch, .cursor = from->cursor};
        stream_revise(g, s);
    }
    return has_room;
}

/* ---- request handler ---- */

void ingest_request(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct json_view *body = NULL;
    struct arena *a = arena_new(KIB(60));
    struct stream *s = wire_request(g, r, BATCH_BYTES_MAX, a, &body, out);
    struct ingest *t = node_modules(g)->ingest;
    struct ingest_job *j;
    struct batch *b;
    struct err err;

    if (s == NULL) {
        arena_free(a);
        return;
    }
    j = xcalloc(1, sizeof(*j));
    j->request =
        (struct engine_request){.id = r->id, .who = r->who, .path = STR("/federation/v1/batches")};
    memcpy(j->stream, s->uuid, sizeof(j->stream));
    j->arena = a;
    b = &j->b;
    if (read_batch(body, str_from(s->site->name), j->arena, b, &err) < 0) {
        wire_bad_request(g, r, &err, out);
        job_free(j);
        return;
    }
    if (b->unknown_seq != 0) {
        /* Reject the whole batch. The edge resends it without the unknown row. */
        reject_unknown_kind(g, r, b->unknown_seq, out);
        job_free(j);
        return;
    }
    for (size_t i = 0; i < b->rows_n; i++)
        complete_row(g, s, &b->rows[i].state, j->arena);
    node_modules(g)->federation_counts->batches++;
    node_modules(g)->federation_counts->voids += b->voids_n;
    node_modules(g)->federation_counts->strings_truncated += b->limits.truncated;
    if (b->rows_n > t->rows && t->jobs_n < JOBS_MAX) {
        /* Queue the batch, so that ingest_run applies it in slices. */
        TAILQ_INSERT_TAIL(&t->jobs, j, link);
        t->jobs_n++;
        return;
    }
    (void)run_job(g, j, b->rows_n, out);
    job_free(j);
}
