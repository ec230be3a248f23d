#include "global/reports.h"

#include "common/base/vec.h"
#include "common/core/api/response.h"
#include "common/io/history/db.h"
#include "common/io/sys/zoneinfo.h"
#include "global/core/views/postmortem/postmortem.h"
#include "global/core/views/report/records.h"
#include "global/core/views/report/response.h"
#include "global/core/views/report/summarize.h"
#include "global/summary_feed.h"

#include <errno.h>
#include <stdatomic.h>

#define JOBS_MAX 4 /* Leaves room in the history's queue for other queries. */

struct job {
    struct reports *reports;
    uint64_t request_id;
    uint64_t flush;
    struct report_request request;
    struct report_records records;
    struct postmortem *postmortem; /* NULL for a report. */
    int64_t oldest_block;          /* The number of the oldest block that has been read, or 0. */
    struct buf body;
    struct err err;
};

struct reports {
    struct daemon *daemon;
    const struct global *node;
    struct history *history; /* NULL if the history is disabled, and so is `feed`. */
    struct summary_feed *feed;
    struct {
        struct job **v;
        size_t n, cap;
    } waiting; /* The jobs that wait for the feed, oldest first. */
    size_t jobs_n;
    atomic_bool stopped;
};

/* ---- query thread ---- */

static bool add_block(const struct history_block *b, void *arg)
{
    struct job *j = arg;

    j->oldest_block = b->n;
    report_records_add(&j->records, b->text, b->from_wall_ms);
    return !j->records.too_many && !atomic_load(&j->reports->stopped);
}

static bool add_older_block(const struct history_block *b, void *arg)
{
    return add_block(b, arg) && report_records_need_older(&((struct job *)arg)->records);
}

static int read_history(const char *directory, struct job *j)
{
    struct history_range recent = HISTORY_ALL, older = HISTORY_ALL;

    recent.since_wall_ms = j->request.since_wall_ms - REPORT_LOOKBACK_MS;
    if (history_file_each(directory, recent, add_block, j, &j->err) < 0)
        return j->err.code;
    if (j->oldest_block != 0)
        older.last = j->oldest_block - 1;
    if (report_records_need_older(&j->records) &&
        history_file_each(directory, older, add_older_block, j, &j->err) < 0)
        return j->err.code;
    if (atomic_load(&j->reports->stopped))
        return err_set(&j->err, -EAGAIN, "the node is shutting down; retry at another node");
    if (j->records.too_many)
        return err_set(&j->err, -EINVAL, "too many incidents (maximum %d); choose a shorter period",
                       REPORT_INCIDENTS_MAX);
    report_records_finish(&j->records);
    return 0;
}

static void compute(const char *directory, void *arg)
{
    struct job *j = arg;
    struct zoneinfo *database = zoneinfo_new(NULL); /* The node's own is not thread-safe. */
    struct interval_zones zones = {.offset_s = zoneinfo_offset_s, .arg = database};

    report_records_init(&j->records, &j->request);
    if (read_history(directory, j) == 0) {
        struct report_figures figures = report_figures_compute(&j->request, j->records.incidents.v,
                                                               j->records.incidents.n, zones);

        report_write(&j->body, &j->request, &figures, zones);
        report_figures_clear(&figures);
    }
    report_records_clear(&j->records);
    zoneinfo_free(database);
}

static bool add_postmortem_block(const struct history_block *b, void *arg)
{
    struct job *j = arg;

    postmortem_add_history(j->postmortem, b->text);
    if (atomic_load(&j->reports->stopped))
        (void)err_set(&j->err, -EAGAIN, "the node is shutting down; retry at another node");
    return j->err.code == 0;
}

static void write_postmortem(struct job *j)
{
    struct zoneinfo *database = zoneinfo_new(NULL);
    struct interval_zones zones = {.offset_s = zoneinfo_offset_s, .arg = database};

    postmortem_arrange(j->postmortem, zones);
    postmortem_write(&j->body, j->postmortem, zones);
    zoneinfo_free(database);
}

/* The range starts before the first incident, because an outage may already be in progress. It has
 * no end, because the alerts of a disconnected site are recorded late. */
static void compute_postmortem(const char *directory, void *arg)
{
    struct job *j = arg;
    const struct postmortem *p = j->postmortem;
    struct history_range range = HISTORY_ALL;

    range.since_wall_ms =
        p->incidents_n > 0 ? p->incidents[0].opened_wall_ms - REPORT_LOOKBACK_MS : TIME_NEVER;
    if (history_file_each(directory, range, add_postmortem_block, j, &j->err) >= 0)
        write_postmortem(j);
}

/* ---- event loop thread ---- */

static int status_of(const struct err *err)
{
    switch (err->code) {
    case -EINVAL:
        return 400;
    case -ENOENT:
        return 404;
    case -EAGAIN:
        return 503;
    default:
        return 500;
    }
}

static void respond_with_error(struct job *j, const struct err *err)
{
    struct json_writer *w = json_start(j->request.arena);
    struct engine_reply reply;

    json_put_str(w, "error", str_from(err->text));
    reply = response_json(j->request_id, status_of(err), json_finish(w));
    daemon_reply(j->reports->daemon, &reply);
}

static void respond(struct job *j)
{
    struct str table = j->request.csv_table;
    struct engine_reply reply = response_json(j->request_id, 200, buf_str(&j->body));

    response_add_header(&reply, "Cache-Control", STR("no-store"));
    if (j->postmortem != NULL && j->postmortem->as_markdown)
        reply.content_type = "text/markdown; charset=utf-8";
    if (table.n > 0) {
        reply.content_type = "text/csv; charset=utf-8";
        reply.headers[1] = (struct engine_header){
            "Content-Disposition",
            arena_fmt(j->request.arena, "attachment; filename=\"tocsin-report-" STR_FMT ".csv\"",
                      STR_ARG(table))};
    }
    daemon_reply(j->reports->daemon, &reply);
}

static void finish(const struct err *err, void *arg)
{
    struct job *j = arg;

    j->reports->jobs_n--;
    if (err->code != 0 || j->err.code != 0)
        respond_with_error(j, err->code != 0 ? err : &j->err);
    else
        respond(j);
    report_request_clear(&j->request);
    buf_clear(&j->body);
    free(j);
}

static void reject(struct job *j, const char *text)
{
    (void)err_set(&j->err, -EAGAIN, "%s", text);
    finish(&j->err, j);
}

/* The history records dropped entries only once it can be written again. */
static void add_unrecorded_drops(struct job *j)
{
    int64_t from_wall_ms = history_dropping_since(j->reports->history);

    if (from_wall_ms != 0)
        report_request_add_gap(
            &j->request,
            (struct report_gap){.kind = "entries_dropped",
                                .text = STR("This node cannot write its history, so incidents may "
                                            "be missing."),
                                .from_wall_ms = from_wall_ms,
                                .until_wall_ms = j->request.now_wall_ms});
}

static void start_ready_jobs(void *arg)
{
    struct reports *r = arg;

    while (r->waiting.n > 0 && summary_feed_has_written(r->feed, r->waiting.v[0]->flush)) {
        struct job *j = r->waiting.v[0];

        VEC_REMOVE(&r->waiting, 0);
        add_unrecorded_drops(j);
        if (history_submit_task(r->history, j->postmortem != NULL ? compute_postmortem : compute,
                                finish, j) < 0)
            reject(j, "too many concurrent history queries; retry later");
    }
}

static void respond_without_history(struct job *j)
{
    struct zoneinfo *database = zoneinfo_new(NULL);

    report_request_add_gap(
        &j->request,
        (struct report_gap){.kind = "history_disabled",
                            .text = STR("The history is disabled on this node, so the report is "
                                        "empty. Set --history.retention to enable it."),
                            .until_wall_ms = TIME_NEVER});
    report_write(&j->body, &j->request, &(struct report_figures){.bucket = "day"},
                 (struct interval_zones){.offset_s = zoneinfo_offset_s, .arg = database});
    zoneinfo_free(database);
    finish(&j->err, j);
}

static int read_request(struct job *j, struct str path, struct str query)
{
    if (str_eq_c(path, POSTMORTEM_PATH))
        return postmortem_select(j->reports->node, query, &j->request, &j->postmortem, &j->err);
    return report_request_read(j->reports->node, query, &j->request, &j->err);
}

void reports_serve(struct reports *r, uint64_t request_id, struct str path, struct str query)
{
    struct job *j = xcalloc(1, sizeof(*j));

    *j = (struct job){.reports = r, .request_id = request_id, .body = BUF_EMPTY};
    r->jobs_n++;
    if (read_request(j, path, query) < 0) {
        finish(&j->err, j);
    } else if (r->jobs_n > JOBS_MAX || atomic_load(&r->stopped)) {
        reject(j, "too many concurrent reports; retry later");
    } else if (r->history == NULL && j->postmortem != NULL) {
        postmortem_add_gap(j->postmortem, "history_disabled",
                           STR("The history is disabled on this node, so only the latest firing of "
                               "each alert is shown."));
        write_postmortem(j);
        finish(&j->err, j);
    } else if (r->history == NULL) {
        respond_without_history(j);
    } else {
        j->flush = summary_feed_flush(r->feed);
        *VEC_PUSH(&r->waiting) = j;
        start_ready_jobs(r);
    }
}

void reports_record(struct reports *r, const struct engine_output *o, struct now now)
{
    if (r != NULL && r->feed != NULL)
        summary_feed_record(r->feed, o, now);
}

struct reports *reports_new(struct daemon *d, const struct engine *e)
{
    struct reports *r = xcalloc(1, sizeof(*r));

    r->daemon = d;
    r->node = global_of_engine(e);
    r->history = daemon_history(d);
    if (r->history != NULL)
        r->feed = summary_feed_new(daemon_loop(d), r->history, r->node, start_ready_jobs, r);
    return r;
}

/* The "stopped" entry tells later reports when the node's downtime began. */
void reports_stop(struct reports *r)
{
    if (r == NULL || r->history == NULL)
        return;
    atomic_store(&r->stopped, true);
    summary_feed_stop(r->feed);
    while (r->waiting.n > 0)
        reject(r->waiting.v[--r->waiting.n], "the node is shutting down; retry at another node");
    (void)history_begin(r->history, HISTORY_STOPPED, loop_now(daemon_loop(r->daemon)));
    history_end(r->history);
}

void reports_free(struct reports *r)
{
    if (r == NULL)
        return;
    summary_feed_free(r->feed);
    VEC_CLEAR(&r->waiting);
    free(r);
}
