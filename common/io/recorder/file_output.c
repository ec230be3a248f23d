#include "common/io/recorder/file_output.h"

#include "common/io/sys/files.h"
#include "common/io/sys/log_writer.h"
#include "common/io/sys/reload_result.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <unistd.h>

#define LOG_COMPONENT "events"
/* After a burst, a buffer that has grown beyond this size is freed. */
#define KEPT_BYTES KIB(256)
#define POLL_INTERVAL_MS 100 /* Interval for checking give_up while a pipe is full. */

struct lines {
    struct buf text;
    struct recorder_tally tally;
};

struct recorder_file {
    struct recorder_files *all;
    struct recorder_count *count;
    char *path; /* NULL for standard output. */
    struct lines waiting;
    bool busy; /* While set, a worker thread owns `writing`, `fd`, `torn` and `err`. */
    struct lines writing;
    int fd;
    bool torn; /* Whether the last line was only partly written. */
    struct err err;
    bool closing; /* Whether to close the file after the current write. */
    bool ending;
    struct reload_status state;
};

/* ---- Worker thread ---- */

static void close_file(struct recorder_file *f)
{
    if (f->path != NULL && f->fd >= 0)
        (void)close(f->fd);
    f->fd = f->path != NULL ? -1 : STDOUT_FILENO;
}

/* Opens the file, or reopens it if it was rotated. O_NONBLOCK prevents blocking on a named pipe
 * that has no reader. */
static int open_file(struct recorder_file *f)
{
    if (f->path == NULL || (f->fd >= 0 && file_id_eq(file_id(f->path), file_id_open(f->fd))))
        return 0;
    close_file(f);
    f->torn = false;
    f->fd = open(f->path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0644);
    return f->fd >= 0 ? 0 : err_set(&f->err, -errno, "%s", strerror(errno));
}

/* Writes the text in chunks of PIPE_BUF bytes, which is as much as a pipe accepts without blocking
 * once poll reports it as writable. */
static int write_all(struct recorder_file *f, struct str text)
{
    while (text.n > 0) {
        struct pollfd p = {.fd = f->fd, .events = POLLOUT};
        ssize_t n;

        if (poll(&p, 1, POLL_INTERVAL_MS) == 0) {
            if (atomic_load(&f->all->give_up))
                return err_set(&f->err, -ETIMEDOUT,
                               "timed out because no process is reading the output");
            continue;
        }
        n = write(f->fd, text.p, text.n < PIPE_BUF ? text.n : PIPE_BUF);
        if (n < 0 && errno != EINTR && errno != EAGAIN)
            return err_set(&f->err, -errno, "%s", strerror(errno));
        if (n > 0) {
            f->torn = text.p[n - 1] != '\n';
            text = str_sub(text, (size_t)n, text.n);
        }
    }
    return 0;
}

static void work(void *arg)
{
    struct recorder_file *f = arg;

    if (f->writing.text.n > 0 && open_file(f) == 0 && (!f->torn || write_all(f, STR("\n")) == 0))
        (void)write_all(f, buf_str(&f->writing.text));
    if (f->closing)
        close_file(f);
}

/* ---- Event loop thread ---- */

static void note_result(struct recorder_file *f)
{
    if (f->writing.tally.n == 0)
        return;
    if (f->err.code < 0) {
        if (reload_status_record_failure(&f->state, f->err.text))
            log_error("failed to write events; notifications are not affected",
                      KV("output", (const char *)f->count->name),
                      KV("err", (const char *)f->err.text));
        recorder_tally_merge(&f->count->failed, &f->writing.tally);
        return;
    }
    if (reload_status_is_failing(&f->state))
        log_info("event output is working again", KV("output", (const char *)f->count->name));
    reload_status_record_success(&f->state);
    recorder_tally_merge(&f->count->written, &f->writing.tally);
}

static void submit_write(struct recorder_file *f);

static void done(void *arg)
{
    struct recorder_file *f = arg;
    struct recorder_files *all = f->all;

    f->busy = false;
    note_result(f);
    f->count->waiting -= recorder_tally_sum(&f->writing.tally);
    memset(&f->writing.tally, 0, sizeof(f->writing.tally));
    if (f->writing.text.cap > KEPT_BYTES)
        buf_clear(&f->writing.text);
    buf_reset(&f->writing.text);
    if (!atomic_load(&all->give_up) && (f->waiting.text.n > 0 || (f->ending && !f->closing)))
        submit_write(f);
    else if (f->ending)
        recorder_file_free(f);
    if (all->on_idle != NULL)
        all->on_idle(all->arg);
}

static void submit_write(struct recorder_file *f)
{
    struct lines written = f->writing;

    if (f->busy)
        return;
    f->writing = f->waiting;
    f->waiting = written; /* Reuse the emptied buffer. */
    f->closing = f->ending;
    f->err = (struct err){0};
    f->busy = true;
    if (worker_submit(f->all->threads, work, done, f) < 0) {
        /* The worker queue is full because there are too many files. */
        f->err = (struct err){.code = -EAGAIN, .text = "too many event outputs"};
        done(f);
    }
}

struct recorder_file *recorder_file_new(struct recorder_files *all, const char *path,
                                        struct recorder_count *count)
{
    struct recorder_file *f = xcalloc(1, sizeof(*f));

    f->all = all;
    f->count = count;
    f->path = path != NULL ? xstrdup(path) : NULL;
    f->fd = path != NULL ? -1 : STDOUT_FILENO;
    buf_init(&f->waiting.text, 0);
    buf_init(&f->writing.text, 0);
    count->outputs++;
    return f;
}

void recorder_file_add(struct recorder_file *f, const struct engine_event *v, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        size_t bytes = v[i].json.n + 1;

        if (f->waiting.text.n + bytes > RECORDER_FILE_WAITING_BYTES) {
            recorder_tally_add(&f->count->dropped, v[i].type, 1, 0);
            continue;
        }
        buf_add_str(&f->waiting.text, v[i].json);
        buf_add_char(&f->waiting.text, '\n');
        recorder_tally_add(&f->waiting.tally, v[i].type, 1, bytes);
        f->count->waiting++;
    }
    if (f->waiting.text.n > 0)
        submit_write(f);
}

void recorder_file_end(struct recorder_file *f)
{
    f->ending = true;
    submit_write(f); /* Close on a worker thread, because closing can block as long as writing. */
}

void recorder_file_free(struct recorder_file *f)
{
    close_file(f);
    f->count->outputs--;
    f->count->waiting -= recorder_tally_sum(&f->waiting.tally);
    buf_clear(&f->waiting.text);
    buf_clear(&f->writing.text);
    free(f->path);
    free(f);
}
