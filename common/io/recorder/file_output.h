/* Writes events to a file or to standard output, one JSON object per line. A worker thread does the
 * writing. Events that arrive meanwhile are buffered for the next write, up to
 * RECORDER_FILE_WAITING_BYTES. If the file is renamed or removed, for example by logrotate, it is
 * created again. After a write error, the file is tried again with the next event. */
#pragma once

#include "common/io/recorder/counters.h"
#include "common/io/sys/thread_pool.h"

#include <stdatomic.h>

#define RECORDER_FILE_WAITING_BYTES MIB(16)

struct recorder_file;

struct recorder_files { /* State shared by all file outputs. */
    struct worker_pool *threads;
    atomic_bool give_up; /* Set at shutdown to stop waiting for full pipes. */
    loop_fn on_idle;     /* Called when an output has finished a write. */
    void *arg;
};

/* Creates an output for `path`, or for standard output if it is NULL. The path is copied, and `all`
 * and `count` are borrowed. */
struct recorder_file *recorder_file_new(struct recorder_files *all, const char *path,
                                        struct recorder_count *count);
void recorder_file_add(struct recorder_file *f, const struct engine_event *v, size_t n);
/* Writes the buffered events in the background, then closes and frees the output and calls
 * on_idle. */
void recorder_file_end(struct recorder_file *f);
/* Frees the output immediately. No worker thread may still be using it. */
void recorder_file_free(struct recorder_file *f);
