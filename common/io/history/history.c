#include "common/io/history/history.h"

#include "common/core/metrics/metrics_writer.h"
#include "common/io/history/db.h"
#include "common/io/history/query.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/reload_result.h"
#include "common/io/sys/thread_pool.h"

#include <errno.h>
#include <stdatomic.h>
#include <sys/statvfs.h>

#define LOG_COMPONENT "history"
#define CLOSE_MS MS_PER_S
/* Extra space reserved for the last line of a block. Most lines are shorter. */
#define LINE_BYTES KIB(4)
#define TRIM_EVERY 64 /* Number of blocks written between two deletions of old blocks. */
#define READERS_MAX 8 /* Maximum number of pending queries. */

struct history {
    struct loop *loop;
    struct worker_pool *writer, *reader;
    char *directory;
    int64_t retention_ms;
    uint64_t bytes_max;
    struct history_file *file; /* Used only by the writer thread. */
    /* Number of blocks written, which schedules trimming. Used only by the writer thread. */
    uint64_t written;
    /* Deadline for writes during shutdown, or 0 while the daemon is running. */
    atomic_llong give_up_mono_ms;

    struct buf block; /* The block that is being filled. */
    struct buf spare; /* The memory of a written block, because new memory costs page faults. */
    struct json_writer line;
    struct {
        struct now now;
        /* Cached start of a line for the time `now`, up to and including the key "what". */
        struct buf text;
        struct json_writer writer;
    } head;
    int64_t from_wall_ms, to_wall_ms;
    size_t lines;
    struct loop_timer due;
    struct reload_status state;
    struct history_block lost; /* Describes the dropped lines that no line reports yet. */
    unsigned pending_queries;
    struct {
        uint64_t lines, dropped;
        uint64_t bytes; /* Size of the history file. */
        int64_t oldest_wall_ms;
    } count;
};

struct block_job {
    struct history *history;
    struct history_block block;
    struct buf text;
    struct err err;
    bool damaged;
    uint64_t bytes;
    int64_t oldest_wall_ms;
};

/* ---- Writer thread ---- */

/* Fails if the disk is nearly full. The main database shares the disk and has priority. */
static int check_free_space(const struct history *h, struct err *err)
{
    struct statvfs vfs;

    if (statvfs(h->directory, &vfs) == 0 &&
        (uint64_t)vfs.f_bavail * vfs.f_frsize < HISTORY_SPARE_BYTES)
        return err_set(err, -ENOSPC, "not enough disk space in %s (less than %d MiB free)",
                       h->directory, (int)(HISTORY_SPARE_BYTES / MIB(1)));
    return 0;
}

static int write_once(struct history *h, struct block_job *j)
{
    int r = check_free_space(h, &j->err);

    if (r == 0 && h->file == NULL)
        r = history_file_open(h->directory, &h->file, &j->err);
    if (r == 0)
        r = history_file_add(h->file, &j->block, &j->err);
    if (r == 0 && h->written++ % TRIM_EVERY == 0)
        r = history_file_trim(h->file, j->block.to_wall_ms - h->retention_ms, h->bytes_max,
                              &j->err);
    if (h->file != NULL) {
        j->bytes = history_file_bytes(h->file);
        j->oldest_wall_ms = history_file_oldest_wall_ms(h->file);
    }
    if (r < 0) { /* Close the file, so that the next block reopens it and checks its state. */
        history_file_close(h->file);
        h->file = NULL;
    }
    return r;
}

static void write_block(struct history *h, struct block_job *j)
{
    if (write_once(h, j) != -EBADMSG)
        return;
    j->err = (struct err){0};
    if (history_file_set_aside(h->directory, &j->err) < 0)
        return;
    j->damaged = true;
    (void)!write_once(h, j);
}

static void work(void *arg)
{
    struct block_job *j = arg;
    long long give_up = atomic_load(&j->history->give_up_mono_ms);

    if (give_up != 0 && clock_mono_ms() > give_up)
        (void)err_set(&j->err, -ETIMEDOUT, "timed out writing the history during shutdown");
    else
        write_block(j->history, j);
}

/* ---- Event loop thread ---- */

static void count_dropped(struct history *h, const struct history_block *b)
{
    if (h->lost.lines == 0)
        h->lost = (struct history_block){.from_wall_ms = b->from_wall_ms};
    h->lost.from_wall_ms = min_i64(h->lost.from_wall_ms, b->from_wall_ms);
    h->lost.to_wall_ms = max_i64(h->lost.to_wall_ms, b->to_wall_ms);
    h->lost.lines += b->lines;
    h->count.dropped += b->lines;
}

/* Marks the gap in the history, so that readers do not mistake it for a quiet period. */
static void record_dropped(struct history *h)
{
    struct history_block lost = h->lost;

    if (lost.lines == 0 || atomic_load(&h->give_up_mono_ms) != 0)
        return;
    h->lost.lines = 0;
    JSON_PUT(history_begin(h, "dropped", h->head.now), KV("entries", lost.lines),
             KV("from_ms", lost.from_wall_ms), KV("until_ms", lost.to_wall_ms));
    history_end(h);
}

static void done(void *arg)
{
    struct block_job *j = arg;
    struct history *h = j->history;

    if (j->damaged)
        log_error(
            "the history database was corrupt and has been moved aside; starting a new history",
            KV("folder", (const char *)h->directory));
    if (j->err.code == 0) {
        if (reload_status_is_failing(&h->state))
            log_info("history writes are working again");
        reload_status_record_success(&h->state);
        h->count.lines += j->block.lines;
        h->count.bytes = j->bytes;
        h->count.oldest_wall_ms = j->oldest_wall_ms;
        record_dropped(h);
    } else {
        if (reload_status_record_failure(&h->state, j->err.text))
            log_error("failed to write the history; alerting and paging are not affected",
                      KV("err", (const char *)j->err.text));
        count_dropped(h, &j->block);
    }
    buf_clear(&h->spare);
    h->spare = j->text;
    free(j);
}

static void submit_block(struct history *h)
{
    struct block_job *j;

    loop_timer_cancel(&h->due);
    if (h->lines == 0)
        return;
    j = xcalloc(1, sizeof(*j));
    *j = (struct block_job){.history = h, .text = h->block};
    j->block = (struct history_block){.from_wall_ms = h->from_wall_ms,
                                      .to_wall_ms = h->to_wall_ms,
                                      .lines = h->lines,
                                      .text = buf_str(&j->text)};
    if (worker_submit(h->writer, work, done, j) < 0) {
        count_dropped(h, &j->block);
        buf_clear(&j->text);
        free(j);
    }
    h->block = h->spare;
    buf_reset(&h->block);
    buf_init(&h->spare, 0);
    h->lines = 0;
}

static void on_due(void *arg)
{
    submit_block(arg);
}

/* Formats and caches the start of a line, because many lines share the same timestamp. */
static void cache_line_prefix(struct history *h, struct now now)
{
    struct json_writer *w = &h->head.writer;

    buf_reset(&h->head.text);
    json_writer_init(w, &h->head.text);
    json_open_object(w);
    json_put_i64(w, "at_ms", now.wall_ms);
    json_put_i64(w, "mono_ms", now.mono_ms);
    json_key(w, "what");
    h->head.now = now;
}

struct json_writer *history_begin(struct history *h, const char *what, struct now now)
{
    if (h->lines == 0) {
        buf_reserve(&h->block, HISTORY_BLOCK_BYTES + LINE_BYTES);
        h->from_wall_ms = h->to_wall_ms = now.wall_ms;
        loop_timer_set(&h->due, now.mono_ms + HISTORY_BLOCK_MS);
    }
    h->from_wall_ms = min_i64(h->from_wall_ms, now.wall_ms); /* The wall clock can move backward. */
    h->to_wall_ms = max_i64(h->to_wall_ms, now.wall_ms);
    if (h->head.text.n == 0 || now.wall_ms != h->head.now.wall_ms ||
        now.mono_ms != h->head.now.mono_ms)
        cache_line_prefix(h, now);
    buf_add_str(&h->block, buf_str(&h->head.text));
    h->line = h->head.writer;
    h->line.out = &h->block;
    json_add_str(&h->line, str_from(what));
    return &h->line;
}

void history_end(struct history *h)
{
    json_close_object(&h->line);
    buf_add_char(&h->block, '\n');
    h->lines++;
    if (h->block.n >= HISTORY_BLOCK_BYTES)
        submit_block(h);
}

struct history *history_new(struct loop *loop, const struct history_options *o)
{
    struct history *h = xcalloc(1, sizeof(*h));

    h->loop = loop;
    h->directory = xstrdup(o->directory);
    h->retention_ms = o->retention_ms;
    h->bytes_max = o->bytes_max;
    buf_init(&h->block, 0);
    buf_init(&h->spare, 0);
    buf_init(&h->head.text, 0);
    loop_timer_init(&h->due, loop, on_due, h);
    if (worker_pool_new(loop, 1, HISTORY_WAITING_MAX, &h->writer) < 0 ||
        worker_pool_new(loop, 1, READERS_MAX, &h->reader) < 0) {
        log_error("history is disabled because its worker threads could not be started");
        history_free(h);
        return NULL;
    }
    return h;
}

void history_free(struct history *h)
{
    if (h == NULL)
        return;
    loop_timer_cancel(&h->due);
    if (h->writer != NULL)
        submit_block(h);
    atomic_store(&h->give_up_mono_ms, clock_mono_ms() + CLOSE_MS);
    /* Stop the writer first, because it may still pass queries to the reader. */
    worker_pool_free(h->writer);
    worker_pool_free(h->reader);
    history_file_close(h->file);
    buf_clear(&h->block);
    buf_clear(&h->spare);
    buf_clear(&h->head.text);
    free(h->directory);
    free(h);
}

/* ---- Queries ---- */

struct task {
    struct history *history;
    void (*work)(const char *directory, void *arg);
    void (*done)(const struct err *err, void *arg);
    void *arg;
    struct err err;
};

static void task_work(void *arg)
{
    struct task *t = arg;

    t->work(t->history->directory, t->arg);
}

static void task_done(void *arg)
{
    struct task *t = arg;

    t->history->pending_queries--;
    t->done(&t->err, t->arg);
    free(t);
}

static void noop(void *arg UNUSED)
{
}

static void begin_reading(void *arg)
{
    struct task *t = arg;

    if (worker_submit(t->history->reader, task_work, task_done, t) < 0) {
        (void)err_set(&t->err, -EAGAIN, "too many concurrent history queries; retry later");
        task_done(t);
    }
}

int history_submit_task(struct history *h, void (*work_fn)(const char *directory, void *arg),
                        void (*done_fn)(const struct err *err, void *arg), void *arg)
{
    struct task *t;

    if (h->pending_queries >= READERS_MAX)
        return -EAGAIN;
    t = xcalloc(1, sizeof(*t));
    *t = (struct task){.history = h, .work = work_fn, .done = done_fn, .arg = arg};
    h->pending_queries++;
    /* Write the current block first, so that the result includes the latest events. */
    submit_block(h);
    if (worker_submit(h->writer, noop, begin_reading, t) < 0)
        begin_reading(t);
    return 0;
}

struct read_job {
    struct history_query query;
    struct buf text;
    struct err err;
    history_answer answer;
    void *arg;
};

static void read_work(const char *directory, void *arg)
{
    struct read_job *j = arg;

    (void)!history_read(directory, &j->query, &j->text, &j->err);
}

static void read_done(const struct err *err, void *arg)
{
    struct read_job *j = arg;

    j->answer(buf_str(&j->text), err->code != 0 ? err : &j->err, j->arg);
    history_query_free(&j->query);
    buf_clear(&j->text);
    free(j);
}

int history_submit_query(struct history *h, struct history_query *q, history_answer answer,
                         void *arg)
{
    struct read_job *j = xcalloc(1, sizeof(*j));
    int r;

    *j = (struct read_job){.query = *q, .text = BUF_EMPTY, .answer = answer, .arg = arg};
    r = history_submit_task(h, read_work, read_done, j);
    if (r < 0)
        free(j);
    return r;
}

void history_query_free(struct history_query *q)
{
    matchers_clear(&q->matchers);
    arena_free(q->arena);
}

int64_t history_retention_ms(const struct history *h)
{
    return h->retention_ms;
}

int64_t history_dropping_since(const struct history *h)
{
    return h->lost.lines > 0 ? h->lost.from_wall_ms : 0;
}

/* ---- Metrics ---- */

void history_metrics(const struct history *h, struct buf *b)
{
    struct metrics m = {.out = b};

    metrics_counter(&m, "tocsin_history_lines_total",
                    "Total number of history entries written to disk.", h->count.lines);
    metrics_counter(
        &m, "tocsin_history_dropped_total",
        "Total number of history entries dropped because the disk was full, slow or failing.",
        h->count.dropped);
    metrics_gauge(&m, "tocsin_history_bytes", "Size of the history database in bytes.",
                  (int64_t)h->count.bytes);
    metrics_gauge(&m, "tocsin_history_oldest_timestamp_seconds",
                  "Unix timestamp of the oldest history entry, or 0 if the history is empty.",
                  max_i64(h->count.oldest_wall_ms / MS_PER_S, 0));
}
