#include "global/io/postgres_export.h"

#include "common/base/hash.h"
#include "common/base/json/json.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/io/history/db.h"
#include "common/io/history/export_reader.h"
#include "common/io/history/query.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/file_stamp.h"
#include "common/io/sys/files.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/reload_result.h"
#include "common/io/sys/thread.h"
#include "global/io/postgres_dsn.h"
#include "global/io/postgres_schema.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define LOG_COMPONENT "history"
/* Interval between checks for new blocks. Blocks are written at the same interval. */
#define POLL_INTERVAL_MS (2 * MS_PER_S)
#define RETRY_MS_MAX (30 * MS_PER_S) /* Maximum delay between retries. */
/* Interval for creating and dropping monthly partitions. */
#define MAINTENANCE_INTERVAL_MS MS_PER_H
#define BATCH_BYTES KIB(512) /* Approximate amount of data per transaction. */
/* Maximum time to wait for the thread at shutdown. libpq may be in a DNS lookup, which cannot be
 * interrupted. */
#define STOP_TIMEOUT_S 3
#define DIGEST_CHARS 32

struct target { /* Destination settings. Owns its strings. */
    char *dsn, *dsn_file;
    int64_t retention_ms;
};

struct history_copy {
    char *folder, *node, *config_file;
    int wake_fd;
    pthread_t thread;
    bool started; /* The thread is running. It starts when a database is first configured. */

    pthread_mutex_t lock; /* Protects the members in this group. */
    struct target requested;
    bool changed, stopping;
    struct history_copy_stats stats;

    /* Only the copy thread accesses the remaining members. */
    struct target target;
    struct postgres_config config; /* The settings of `target`, with borrowed strings. */
    struct file_stamp dsn_mark;
    struct buf dsn; /* Most recently read connection string, which the connection uses. */
    struct postgres_link *link;
    struct file_id file;    /* Identifies the history file that `next` refers to. */
    int64_t next;           /* Number of the next block to copy, or 0 if unknown. */
    bool next_verified;     /* `next` has been verified against PostgreSQL. */
    int64_t duplicate_next; /* Value of `next` that PostgreSQL rejected as a duplicate, or 0. */
    /* Digest of the newest block known to be in the database, or "". A failover behind a connection
     * pooler can lose it without closing our connection. */
    char newest[DIGEST_CHARS + 1];
    int64_t maintenance_mono_ms;
    int64_t retry_ms;    /* Current retry delay, or 0 if the last attempt succeeded. */
    bool success_logged; /* The success message has been logged. */
    struct reload_status state;
    /* Fallback after PostgreSQL rejected data. */
    enum { MANY_BLOCKS, ONE_BLOCK, ONE_AS_TEXT } batch_mode;
    struct buf batch;
};

/* ---- encoding blocks ---- */

/* Appends the line, replacing \u0000 with \ufffd because jsonb does not allow NUL in strings. */
static void add_without_nul(struct buf *b, struct str line)
{
    static const char nul[] = "\\u0000";
    const char *at;

    while (line.n > 0 && (at = memmem(line.p, line.n, nul, 6)) != NULL) {
        size_t before = (size_t)(at - line.p), slashes = 0;

        while (slashes < before && line.p[before - 1 - slashes] == '\\')
            slashes++;
        buf_add_str(b, str_sub(line, 0, before));
        buf_add_str(b, slashes % 2 == 0 ? STR("\\ufffd") : STR("\\u0000"));
        line = str_sub(line, before + 6, line.n);
    }
    buf_add_str(b, line);
}

static bool is_object(struct str line)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;

    return json_view_parse_object(line, scratch, &o, NULL) == 0;
}

/* Appends one history line. If the line is not a JSON object, or `as_text` is set because
 * PostgreSQL rejected it, wraps it as a string in an "unreadable" line. */
static void add_line(struct json_writer *w, struct str line, int64_t wall_ms, bool as_text)
{
    struct buf wrapped CLEARED = BUF_EMPTY;
    struct json_writer text = {.out = &wrapped};

    if (as_text || !is_object(line)) {
        JSON_OBJECT(&text, KV("at_ms", wall_ms), KV("what", "unreadable"), KV("text", line));
        line = buf_str(&wrapped);
    }
    json_add_raw(w, STR_EMPTY); /* Writes the separating comma. */
    add_without_nul(w->out, line);
}

/* Computes the permanent identifier of a block from the node name, the block number and the block's
 * contents. */
static void digest(const char *node, const struct history_tail_block *block,
                   char ret[DIGEST_CHARS + 1])
{
    struct buf b CLEARED = BUF_EMPTY;
    char hex[2 * SHA256_BYTES + 1];

    buf_reserve(&b, block->text.n + 300);
    buf_add_fmt(&b, "%s\n%lld\n", node, (long long)block->number);
    buf_add_str(&b, block->text);
    sha256_hex(b.p, b.n, hex);
    (void)snprintf(ret, DIGEST_CHARS + 1, "%.*s", DIGEST_CHARS, hex);
}

static void add_block(struct history_copy *c, struct json_writer *w,
                      const struct history_tail_block *block, const char *name)
{
    struct str rest = block->text, line;

    json_open_object(w);
    json_put_str(w, "digest", str_from(name));
    json_put_i64(w, "number", block->number);
    json_put_i64(w, "ends_at_ms", block->to_wall_ms);
    json_key_array(w, "lines");
    while (str_split(&rest, '\n', &line)) {
        if (line.n > 0 && !history_line_is_for_reports(line))
            add_line(w, line, block->to_wall_ms, c->batch_mode == ONE_AS_TEXT);
    }
    json_close_array(w);
    json_close_object(w);
}

/* ---- finding where to resume ---- */

static int has_block(struct history_copy *c, const char *name, bool *ret, struct err *err)
{
    const char *const params[] = {name};
    struct buf b CLEARED = BUF_EMPTY;
    int r;

    r = postgres_link_query(c->link, "SELECT 1 FROM tocsin.blocks WHERE digest = $1::uuid", params,
                            1, &b, err);
    *ret = b.n > 0;
    return r;
}

/* Checks whether PostgreSQL has the first local block whose number is at least `number`. */
static int has_block_number(struct history_copy *c, struct history_tail *t, int64_t number,
                            bool *ret, struct err *err)
{
    struct history_tail_block block;
    char name[DIGEST_CHARS + 1];
    int r = history_tail_next(t, number, &block, err);

    *ret = false;
    if (r <= 0)
        return r;
    digest(c->node, &block, name);
    r = has_block(c, name, ret, err);
    if (*ret) /* The last block that find_next finds is the newest. */
        memcpy(c->newest, name, sizeof(name));
    return r;
}

static void reset_position(struct history_copy *c)
{
    c->next = 0;
    c->next_verified = false;
    c->newest[0] = '\0';
}

static void start_over(struct history_copy *c)
{
    log_warn("the most recently copied history entries are missing from PostgreSQL, possibly "
             "because of a failover; copying them again");
    reset_position(c);
}

static int check_newest(struct history_copy *c, struct err *err)
{
    bool found = true;
    int r = c->newest[0] != '\0' ? has_block(c, c->newest, &found, err) : 0;

    if (r == 0 && !found)
        start_over(c);
    return r;
}

/* Gets the number of the block that this node copied to PostgreSQL most recently, or 0 if there is
 * none. */
static int last_copied_number(struct history_copy *c, int64_t *ret, struct err *err)
{
    const char *const params[] = {c->node};
    struct buf b CLEARED = BUF_EMPTY;
    int r = postgres_link_query(
        c->link, "SELECT number FROM tocsin.blocks WHERE node = $1 ORDER BY id DESC LIMIT 1",
        params, 1, &b, err);

    *ret = 0;
    (void)!str_to_i64(buf_str(&b), ret);
    return r;
}

/* Sets `next` when PostgreSQL has none of the remaining local blocks. If the blocks after the last
 * copied one have already been deleted locally, `next` points to the first deleted block, so that
 * the gap is counted. */
static int resume_after_gap(struct history_copy *c, int64_t first, struct err *err)
{
    int64_t last;
    int r = last_copied_number(c, &last, err);

    if (r < 0)
        return r;
    if (last > 0 && last < first) /* Otherwise `last` belongs to a different history file. */
        c->next = max_i64(c->next, last + 1);
    if (c->next == 0 || c->next > first)
        c->next = first;
    return 0;
}

/* Finds the first local block that PostgreSQL does not have. Blocks are copied in order, so the
 * copied ones form a prefix. Searches backward from the newest block in doubling steps until it
 * finds a copied block, then bisects the remaining range. */
static int find_next(struct history_copy *c, struct history_tail *t, struct err *err)
{
    struct history_tail_block first;
    int64_t last, present, missing;
    bool found = false;
    int r = history_tail_next(t, 0, &first, err);

    if (r <= 0 || (r = history_tail_last(t, &last, err)) < 0)
        return r;
    present = last;
    missing = last + 1;
    for (int64_t step = 1; present >= first.number; step *= 2) {
        if ((r = has_block_number(c, t, present, &found, err)) < 0)
            return r;
        if (found)
            break;
        missing = present;
        present -= step;
    }
    present = max_i64(present, first.number - 1);
    while (missing - present > 1) {
        int64_t middle = present + (missing - present) / 2;

        if ((r = has_block_number(c, t, middle, &found, err)) < 0)
            return r;
        *(found ? &present : &missing) = middle;
    }
    if (missing == first.number)
        r = resume_after_gap(c, first.number, err);
    else
        c->next = missing;
    c->next_verified = r >= 0;
    return r < 0 ? r : 0;
}

/* ---- copying ---- */

static void update_stats(struct history_copy *c, uint64_t rows, uint64_t missed,
                         int64_t oldest_pending_ms)
{
    pthread_mutex_lock(&c->lock);
    c->stats.rows += rows;
    c->stats.missed_blocks += missed;
    c->stats.oldest_pending_wall_ms = oldest_pending_ms;
    pthread_mutex_unlock(&c->lock);
    if (missed > 0)
        log_error(
            "some history entries were deleted locally before they could be copied to PostgreSQL",
            KV("blocks", missed));
}

/* Encodes the next blocks into `c->batch` as the JSON parameter of one statement. Returns the
 * number of blocks, or a negative error code. */
static int build_batch(struct history_copy *c, struct history_tail *t, int64_t *ret_next,
                       char ret_newest[DIGEST_CHARS + 1], struct err *err)
{
    int64_t oldest_ms =
        c->config.retention_ms > 0 ? clock_wall_ms() - c->config.retention_ms : INT64_MIN;
    struct history_tail_block block;
    struct json_writer w = {.out = &c->batch};
    int r, n = 0;

    buf_reset(&c->batch);
    json_open_array(&w);
    *ret_next = c->next;
    while ((n == 0 || (c->batch.n < BATCH_BYTES && c->batch_mode == MANY_BLOCKS)) &&
           (r = history_tail_next(t, *ret_next, &block, err)) != 0) {
        if (r < 0)
            return r;
        if (n > 0 && block.number > *ret_next)
            break; /* Blocks were deleted in the meantime. The next call counts them. */
        if (n == 0) {
            update_stats(c, 0, (uint64_t)(block.number - *ret_next), block.from_wall_ms);
            c->next = block.number; /* Prevents a retry from counting the missed blocks again. */
        }
        *ret_next = block.number + 1;
        if (block.to_wall_ms < oldest_ms)
            continue; /* The block is older than the retention period in PostgreSQL. */
        digest(c->node, &block, ret_newest);
        add_block(c, &w, &block, ret_newest);
        n++;
    }
    json_close_array(&w);
    return n;
}

/* Inserts the batch. The same statement checks that the preceding block exists, so a failover
 * cannot leave a gap, which find_next would not detect. */
static int copy_batch(struct history_copy *c, int64_t next, const char *newest, struct err *err)
{
    const char *const params[] = {c->node, c->batch.p, c->newest[0] != '\0' ? c->newest : NULL};
    struct buf rows CLEARED = BUF_EMPTY;
    uint64_t n = 0;
    int r = postgres_link_query(c->link,
                                "SELECT tocsin.take($1, $2::jsonb) WHERE $3::uuid IS NULL "
                                "OR EXISTS (SELECT FROM tocsin.blocks WHERE digest = $3::uuid)",
                                params, 3, &rows, err);

    if (r == -EEXIST && c->duplicate_next != c->next) {
        /* An earlier insert succeeded, but its response was lost. */
        c->duplicate_next = c->next;
        c->next_verified = false;
        return 0;
    }
    if (r == -EBADMSG && c->batch_mode != ONE_AS_TEXT) {
        if (++c->batch_mode == ONE_AS_TEXT)
            log_warn("PostgreSQL rejected a block of history entries; storing them as plain text "
                     "instead",
                     KV("block", c->next), KV("err", (const char *)err->text));
        return 0;
    }
    if (r < 0)
        return r;
    if (rows.n == 0) {
        start_over(c);
        return 0;
    }
    (void)!str_to_u64(buf_str(&rows), &n);
    memcpy(c->newest, newest, sizeof(c->newest));
    c->batch_mode = MANY_BLOCKS;
    c->duplicate_next = 0;
    c->next = next;
    update_stats(c, n, 0, 0);
    return 0;
}

static int copy_all(struct history_copy *c, struct history_tail *t, struct err *err)
{
    char newest[DIGEST_CHARS + 1] = "";
    int64_t next;
    int r = history_tail_last(t, &next, err);

    if (r < 0)
        return r;
    if (next < c->next - 1) /* The file was replaced, even if its inode is the same. */
        reset_position(c);
    r = check_newest(c, err);
    do {
        if (r == 0 && !c->next_verified)
            r = find_next(c, t, err);
        if (r < 0 || !c->next_verified) /* The query failed, or the history is empty. */
            return r;
        r = build_batch(c, t, &next, newest, err);
        if (r == 0)
            c->next = next;
        if (r <= 0)
            break;
        r = copy_batch(c, next, newest, err);
    } while (r == 0);
    return r;
}

/* ---- connection and maintenance ---- */

/* Updates the connection string and closes the connection if the string has changed. The DSN file
 * is read whenever it changes, and on every attempt while it is invalid. */
static int refresh_dsn(struct history_copy *c, bool changed, struct err *err)
{
    const char *file = c->target.dsn_file;
    struct buf dsn CLEARED = BUF_EMPTY;
    struct file_stamp mark;

    file_stamp_read(file != NULL ? file : c->config_file, &mark);
    if (!changed && c->dsn.n > 0 && (file == NULL || file_stamp_eq(&mark, &c->dsn_mark)))
        return 0;
    if (postgres_dsn_read(&c->config, &dsn, err) < 0)
        return err->code;
    c->dsn_mark = mark;
    if (str_eq(buf_str(&dsn), buf_str(&c->dsn)))
        return 0;
    if (postgres_dsn_is_world_readable(&c->config, buf_str(&dsn), c->config_file))
        log_warn("the file that contains the PostgreSQL password is accessible to all users on "
                 "this machine; restrict its permissions",
                 KV("file", (const char *)(file != NULL ? file : c->config_file)));
    buf_reset(&c->dsn);
    buf_add_str(&c->dsn, buf_str(&dsn));
    postgres_link_close(c->link);
    c->link = NULL;
    return 0;
}

static int open_link(struct history_copy *c, struct err *err)
{
    char name[80];
    int r;

    if (postgres_link_is_open(c->link))
        return 0;
    postgres_link_close(c->link);
    c->link = NULL;
    (void)snprintf(name, sizeof(name), "tocsin-global %.60s", c->node);
    r = postgres_link_open(c->dsn.p, name, c->wake_fd, &c->link, err);
    if (r == 0)
        r = postgres_schema_ensure(c->link, err);
    c->next_verified = false;
    c->maintenance_mono_ms = 0;
    return r;
}

static int drop_old_months(struct history_copy *c, struct err *err)
{
    struct buf failures CLEARED = BUF_EMPTY;
    char keep[40];
    const char *const params[] = {keep};
    int r;

    (void)snprintf(keep, sizeof(keep), "%lld seconds",
                   (long long)(c->config.retention_ms / MS_PER_S));
    r = postgres_link_query(c->link, "SELECT tocsin.drop_old_months($1::interval)", params, 1,
                            &failures, err);
    if (r < 0 || failures.n == 0)
        return r;
    log_warn("failed to delete expired history from PostgreSQL; retrying in an hour",
             KV("err", str_sub(buf_str(&failures), 0, KIB(2))));
    pthread_mutex_lock(&c->lock);
    c->stats.retention_errors++;
    pthread_mutex_unlock(&c->lock);
    return 0;
}

static int run_maintenance(struct history_copy *c, struct err *err)
{
    int r;

    if (clock_mono_ms() < c->maintenance_mono_ms)
        return 0;
    r = postgres_link_query(c->link, "SELECT tocsin.tend(NULL)", NULL, 0, NULL, err);
    if (r == 0 && c->config.retention_ms > 0)
        r = drop_old_months(c, err);
    if (r == 0)
        c->maintenance_mono_ms = clock_mono_ms() + MAINTENANCE_INTERVAL_MS;
    return r;
}

/* ---- copy thread ---- */

static int run_once(struct history_copy *c, bool changed, struct err *err)
{
    struct history_tail *t = NULL;
    struct file_id file;
    char path[1024];
    int r = refresh_dsn(c, changed, err);

    if (r == 0)
        r = open_link(c, err);
    if (r < 0)
        return r;
    (void)snprintf(path, sizeof(path), "%s/" HISTORY_FILE, c->folder);
    file = file_id(path);
    if (!file_id_eq(file, c->file))
        reset_position(c);
    c->file = file;
    r = history_tail_open(c->folder, &t, err);
    if (r == 0 && t != NULL)
        r = copy_all(c, t, err);
    history_tail_close(t);
    /* Maintenance runs last, so that its failure does not prevent copying. */
    return r < 0 ? r : run_maintenance(c, err);
}

static void record_result(struct history_copy *c, int r, const struct err *err)
{
    struct buf location CLEARED = BUF_EMPTY;

    pthread_mutex_lock(&c->lock);
    c->stats.failing = r != 0;
    pthread_mutex_unlock(&c->lock);
    if (r == 0) {
        if (!c->success_logged) {
            postgres_link_add_location(c->link, &location);
            log_info("copying the history to PostgreSQL", KV("database", buf_str(&location)));
        }
        c->success_logged = true;
        reload_status_record_success(&c->state);
        c->retry_ms = 0;
        return;
    }
    c->success_logged = false;
    if (reload_status_record_failure(&c->state, err->text))
        log_error("failed to copy the history to PostgreSQL; entries are kept locally and will be "
                  "copied later",
                  KV("err", (const char *)err->text));
    c->retry_ms = clamp_i64(2 * c->retry_ms, POLL_INTERVAL_MS, RETRY_MS_MAX);
    pthread_mutex_lock(&c->lock);
    c->stats.errors++;
    if (c->stats.oldest_pending_wall_ms == 0)
        c->stats.oldest_pending_wall_ms = clock_wall_ms();
    pthread_mutex_unlock(&c->lock);
}

static void target_clear(struct target *t)
{
    free(t->dsn);
    free(t->dsn_file);
    *t = (struct target){0};
}

/* Picks up new settings from the event loop. Returns false if the thread must exit. */
static bool refresh_target(struct history_copy *c, bool *ret_changed)
{
    uint64_t wakes;
    bool keep_running;

    /* Always drain the eventfd first. The change that caused a wake-up was made before the wake-up,
     * so it is visible below. A later change wakes the thread again, which at worst causes one
     * unnecessary wake-up. */
    (void)!read(c->wake_fd, &wakes, sizeof(wakes));
    pthread_mutex_lock(&c->lock);
    keep_running = !c->stopping;
    *ret_changed = c->changed;
    if (keep_running && c->changed) {
        target_clear(&c->target);
        c->target = (struct target){
            .dsn = c->requested.dsn != NULL ? xstrdup(c->requested.dsn) : NULL,
            .dsn_file = c->requested.dsn_file != NULL ? xstrdup(c->requested.dsn_file) : NULL,
            .retention_ms = c->requested.retention_ms};
        c->changed = false;
        c->config = (struct postgres_config){.dsn = str_from(c->target.dsn),
                                             .dsn_file = str_from(c->target.dsn_file),
                                             .retention_ms = c->target.retention_ms};
        c->maintenance_mono_ms = 0;
        c->success_logged = false;
    }
    pthread_mutex_unlock(&c->lock);
    return keep_running;
}

static void *run(void *arg)
{
    struct history_copy *c = arg;
    struct pollfd wake = {.fd = c->wake_fd, .events = POLLIN};
    bool changed, change_pending = false;

    while (refresh_target(c, &changed)) {
        struct err err = {0};
        int r;

        change_pending |= changed;
        if (!postgres_is_configured(&c->config)) {
            postgres_link_close(c->link);
            c->link = NULL;
            (void)poll(&wake, 1, -1);
            continue;
        }
        r = run_once(c, change_pending, &err);
        if (r != -ECANCELED)
            record_result(c, r, &err);
        change_pending = r < 0 && change_pending;
        (void)poll(&wake, 1, (int)(r < 0 ? c->retry_ms : POLL_INTERVAL_MS));
    }
    postgres_link_close(c->link);
    c->link = NULL;
    return NULL;
}

/* ---- functions called from the event loop ---- */

struct history_copy *history_copy_new(const struct history_copy_options *o)
{
    struct history_copy *c = xcalloc(1, sizeof(*c));

    c->folder = xstrdup(o->directory);
    c->node = xstrdup(o->node);
    c->config_file = xstrdup(o->config_file);
    c->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    pthread_mutex_init(&c->lock, NULL);
    buf_init(&c->dsn, 0);
    buf_init(&c->batch, 0);
    return c;
}

static void wake(struct history_copy *c)
{
    const uint64_t one = 1;

    (void)!write(c->wake_fd, &one, sizeof(one));
}

static void start(struct history_copy *c)
{
    c->started = thread_start(&c->thread, run, c) == 0;
    if (!c->started)
        log_error("failed to start the PostgreSQL export thread; the history will not be copied");
}

void history_copy_configure(struct history_copy *c, const struct postgres_config *config)
{
    /* Waking the thread aborts the statement in progress, so skip reloads that change nothing. */
    if (str_eq(config->dsn, str_from(c->requested.dsn)) &&
        str_eq(config->dsn_file, str_from(c->requested.dsn_file)) &&
        config->retention_ms == c->requested.retention_ms)
        return;
    pthread_mutex_lock(&c->lock);
    target_clear(&c->requested);
    if (config->dsn_file.n > 0)
        c->requested.dsn_file = xstrndup(config->dsn_file.p, config->dsn_file.n);
    if (config->dsn.n > 0)
        c->requested.dsn = xstrndup(config->dsn.p, config->dsn.n);
    c->requested.retention_ms = config->retention_ms;
    c->changed = true;
    c->stats.enabled = postgres_is_configured(config);
    if (!c->stats.enabled)
        c->stats.oldest_pending_wall_ms = 0;
    pthread_mutex_unlock(&c->lock);
    if (c->started)
        wake(c);
    else if (postgres_is_configured(config))
        start(c);
}

void history_copy_free(struct history_copy *c)
{
    struct timespec until;

    if (c == NULL)
        return;
    pthread_mutex_lock(&c->lock);
    c->stopping = true;
    pthread_mutex_unlock(&c->lock);
    wake(c);
    (void)clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += STOP_TIMEOUT_S;
    if (c->started && pthread_timedjoin_np(c->thread, NULL, &until) != 0)
        return; /* The thread still uses `c`. Both are released when the process exits. */
    target_clear(&c->requested);
    target_clear(&c->target);
    buf_clear(&c->dsn);
    buf_clear(&c->batch);
    (void)close(c->wake_fd);
    pthread_mutex_destroy(&c->lock);
    free(c->folder);
    free(c->node);
    free(c->config_file);
    free(c);
}

/* ---- metrics ---- */

int64_t history_copy_lag_ms(struct history_copy *c, bool *ret_failing)
{
    int64_t oldest_ms;

    pthread_mutex_lock(&c->lock);
    oldest_ms = c->stats.enabled ? c->stats.oldest_pending_wall_ms : 0;
    *ret_failing = c->stats.enabled && c->stats.failing;
    pthread_mutex_unlock(&c->lock);
    return oldest_ms == 0 ? 0 : max_i64(clock_wall_ms() - oldest_ms, 0);
}

void history_copy_metrics(struct history_copy *c, struct buf *b)
{
    struct metrics *m = &(struct metrics){b};
    struct history_copy_stats s;

    pthread_mutex_lock(&c->lock);
    s = c->stats;
    pthread_mutex_unlock(&c->lock);
    if (!s.enabled)
        return;
    metrics_counter(m, "tocsin_history_postgres_rows_total",
                    "Total number of history entries copied to PostgreSQL.", s.rows);
    metrics_counter(m, "tocsin_history_postgres_errors_total",
                    "Total number of failed attempts to copy the history to PostgreSQL.", s.errors);
    metrics_counter(
        m, "tocsin_history_postgres_retention_errors_total",
        "Total number of failed attempts to drop expired monthly partitions in PostgreSQL.",
        s.retention_errors);
    metrics_counter(
        m, "tocsin_history_postgres_missed_blocks_total",
        "Total number of blocks of history entries that were deleted locally before they "
        "could be copied to PostgreSQL.",
        s.missed_blocks);
    metrics_family(
        m, "tocsin_history_postgres_lag_seconds", "gauge",
        "Age in seconds of the oldest history entry that has not been copied to PostgreSQL, "
        "or 0 if all entries have been copied.");
    buf_add_fmt(b, "tocsin_history_postgres_lag_seconds %.15g\n",
                1e-3 * (double)history_copy_lag_ms(c, &s.failing));
}
