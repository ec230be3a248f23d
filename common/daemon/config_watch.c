#include "common/daemon/config_watch.h"

/* Updates the recorded state of each file, and returns true if any file has changed. */
static bool poll_files(struct config_watch *f)
{
    bool changed = false;

    for (size_t i = 0; i < CONFIG_FILES_MAX; i++) {
        struct file_stamp mark;

        if (f->paths[i] == NULL || f->paths[i][0] == '\0')
            continue;
        file_stamp_read(f->paths[i], &mark);
        changed |= !file_stamp_eq(&mark, &f->marks[i]);
        f->marks[i] = mark;
    }
    return changed;
}

static void on_timer(void *arg)
{
    struct config_watch *f = arg;

    loop_timer_set(&f->timer, loop_now(f->loop).mono_ms + CONFIG_WATCH_MS);
    if (poll_files(f) || stamped_files_poll(&f->others))
        f->on_change(f->arg);
}

void config_watch_start(struct config_watch *f, struct loop *loop, loop_fn on_change, void *arg)
{
    f->loop = loop;
    f->on_change = on_change;
    f->arg = arg;
    loop_timer_init(&f->timer, loop, on_timer, f);
    loop_timer_set(&f->timer, loop_now(loop).mono_ms + CONFIG_WATCH_MS);
}

void config_watch_snapshot(struct config_watch *f)
{
    (void)poll_files(f);
}

void config_watch_stop(struct config_watch *f)
{
    if (f->loop != NULL)
        loop_timer_cancel(&f->timer);
    stamped_files_clear(&f->others);
}
