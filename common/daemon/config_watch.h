/* Polls the configuration files for changes, for --config.auto-reload. A file that is modified in
 * place may be read while half written. The reload then rejects it, and the rest of the write
 * triggers another reload. */
#pragma once

#include "common/io/sys/file_stamp.h"
#include "common/io/sys/loop.h"

#define CONFIG_WATCH_MS (5 * MS_PER_S)
#define CONFIG_FILES_MAX 3

struct config_watch {
    struct loop *loop;
    struct loop_timer timer;
    loop_fn on_change;
    void *arg;
    const char *paths[CONFIG_FILES_MAX]; /* Borrowed. Unused entries are NULL or "". */
    struct file_stamp marks[CONFIG_FILES_MAX];
    struct stamped_files others; /* The files that those files refer to. */
};

/* Starts polling. *f must be zeroed except for `paths`. on_change must call config_watch_snapshot.
 */
void config_watch_start(struct config_watch *f, struct loop *loop, loop_fn on_change, void *arg);
/* Records the current state of the files. Call it just before reading them, so that any later
 * change is detected. */
void config_watch_snapshot(struct config_watch *f);
/* Stops polling. Polling need not have been started. */
void config_watch_stop(struct config_watch *f);
