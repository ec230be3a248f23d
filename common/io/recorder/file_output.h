/* A file of events, or standard output: one JSON object a line. A thread writes; what comes
 * meanwhile waits, up to RECORDER_FILE_WAITING_BYTES, and goes with the next writing. A file that
 * was renamed or removed (logrotate) is made anew, one that cannot be written is tried again with
 * the next event. */
#pragma once

#include "common/io/recorder/counters.h"
#include "common/io/sys/worker.h"

#include <stdatomic.h>

#define RECORDER_FILE_WAITING_BYTES MIB(16)

struct recorder_file;

struct recorder_files { /* what they share */
    struct worker_pool *threads;
    atomic_bool give_up; /* no pipe is waited for any more */
    loop_fn on_idle;     /* one of them has written all that it had */
    void *arg;
};

/* path NULL: standard output. All is lent. */
struct recorder_file *recorder_file_new(struct recorder_files *all, const char *path,
                                        struct recorder_count *count);
void recorder_file_add(struct recorder_file *f, const struct engine_event *v, size_t n);
bool recorder_file_idle(const struct recorder_file *f);
/* Writes what waits, then closes and frees. on_idle is called when it has. */
void recorder_file_end(struct recorder_file *f);
/* At once. The threads have ended. */
void recorder_file_free(struct recorder_file *f);
