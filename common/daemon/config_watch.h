/* Notices that configuration files have changed, for --config.auto-reload. A file that is written
 * in place may be seen half written: the reload refuses it, and its end is one more change. */
#pragma once

#include "common/io/sys/file_stamp.h"
#include "common/io/sys/loop.h"

#define CONFIG_FOLLOW_MS (5 * MS_PER_S)
#define CONFIG_FILES_MAX 3

struct config_follow {
    struct loop *loop;
    struct loop_timer timer;
    loop_fn on_change;
    void *arg;
    const char *paths[CONFIG_FILES_MAX]; /* lent; NULL or "": none */
    struct file_mark marks[CONFIG_FILES_MAX];
};

/* In zeroed storage, with the paths set. on_change is to call config_follow_mark. */
void config_follow_start(struct config_follow *f, struct loop *loop, loop_fn on_change, void *arg);
/* The files are about to be read: what changes from now on is news. */
void config_follow_mark(struct config_follow *f);
void config_follow_stop(struct config_follow *f); /* no-op when not started */
