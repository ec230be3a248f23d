/* Between the files of the store: store.c (queue and reports: the loop's side), store_writer.c (the
 * writer's side: commits, and retries after an error), store_opening.c (start and loading),
 * store_folder.c (its files). */
#pragma once

#include "common/base/queue.h"
#include "common/io/store/db.h"
#include "common/io/store/store.h"
#include "common/io/sys/files.h"

#include <pthread.h>

#define STORE_CHECK_LIMIT_MS 5000
/* With another program that reads the database: before the start there is time, afterwards the next
 * attempt follows. */
#define STORE_START_PATIENCE_MS 30000
#define STORE_PATIENCE_MS 2000
#define STORE_FILES 4 /* of the folder, while the store is open */

struct txn {
    TAILQ_ENTRY(txn) entry;
    uint64_t id;
    size_t bytes;
    size_t n;
    struct row_op ops[]; /* then the bytes they point at */
};

/* Two halves. What the mutex guards is shared; what is below it belongs to the writer: the thread,
 * or with `manual`, and before the thread is started, whoever calls. */
struct store {
    char *folder, *file, *vfs;
    void (*on_stored)(const struct store_report *report, void *arg);
    void (*wake)(void *arg);
    void *arg;
    size_t queue_bytes_max;
    bool manual;
    bool running; /* the thread */
    pthread_t thread;

    pthread_mutex_t mutex;
    pthread_cond_t work_cond;     /* for the writer: something was put, or stop */
    pthread_cond_t reported_cond; /* for store_wait */
    TAILQ_HEAD(, txn) queue;      /* freed by the writer when durable */
    size_t queue_bytes, queue_txns;
    uint64_t put_id;      /* newest transaction accepted */
    uint64_t awaited_id;  /* newest one that is to be written at once */
    int64_t soon_ms;      /* when the others in the queue are */
    int64_t wait_ms;      /* the least that one of them may wait */
    uint64_t reported_id; /* newest one that has a report */
    uint64_t owed_id;     /* newest one that failed, or had come before one that was refused */
    uint64_t durable_id;  /* newest one on disk */
    uint64_t lost;        /* refused and not yet told by a `recovered` */
    bool failing;         /* the database is closed */
    bool owes_recovered;
    bool incomplete;
    bool stop;
    struct {
        struct store_report *v;
        size_t n, cap;
    } reports;
    struct store_stats stats;
    int64_t busy_since_ms; /* 0: no commit under way */

    /* The writer's. */
    struct store_db db;
    char aside[STORE_PATH_MAX]; /* the last database set aside */
    bool aside_due;             /* its rows are in no new one yet: the disk has no room */
    struct hwm hwm;
    int lock_fd;
    struct file_id files[STORE_FILES]; /* as they were opened; zero: not yet seen */
    uint64_t seq;                      /* newest given to an operation that was committed */
    uint64_t durable_seq;              /* newest that was promised */
    bool seq_marked;                   /* seq is in the high-water mark */
    bool missing;          /* rows are: said in the mark, so that the next start is regressed */
    bool missing_reported; /* at this start: the first commit has the owner's answer to it */
    int64_t hwm_next_ms;
    int64_t retry_ms, retry_delay_ms;
    unsigned found_damaged; /* errors in a row that spoke of damage, since the last commit */
    int64_t measure_ms;
    bool idle_checkpointed;
};

static inline void store_lock(struct store *s)
{
    pthread_mutex_lock(&s->mutex);
}

static inline void store_unlock(struct store *s)
{
    pthread_mutex_unlock(&s->mutex);
}

struct store *store_new(const struct store_options *options); /* nothing opened */
void store_free(struct store *s);

/* Reports: `locked` with the mutex held; store_wake without it. */
void store_report_locked(struct store *s, struct store_report report);
void store_report_failed_locked(struct store *s); /* for all that has no report yet */
void store_wake(struct store *s);                 /* when reports wait */

/* The folder: made, locked and its files ours to write; again after somebody has emptied it. */
int store_take_folder(struct store *s, struct err *err);
/* -ENOENT when one of its files has been deleted or replaced since it was first seen here: what is
 * written would be lost. */
int store_check_files(struct store *s, struct err *err);

/* The writer's side. */
bool store_is_due_locked(const struct store *s); /* what is queued is to be written now */
void store_start_writer(struct store *s);        /* the thread, unless manual or running */
bool store_work_round(struct store *s, bool now);
bool store_work_idle(struct store *s, bool long_idle);
void store_start_failing(struct store *s, int code, const struct err *err);
void store_note_error(struct store *s, int code, const struct err *err);
void store_write_mark(struct store *s, bool clean);
void store_measure(struct store *s);
/* Sets the damaged database aside and opens a new one with what could be read of the old. On
 * failure the connection is closed; with `aside_due` only the new one is missing. */
int store_replace(struct store *s, uint64_t *ret_salvaged, struct err *err);
/* If aside_due: copies its rows into the database just opened. On failure that is closed. */
int store_salvage(struct store *s, uint64_t *ret_salvaged, struct err *err);
