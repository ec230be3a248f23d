#include "common/daemon/config_watch.h"

static void on_timer(void *arg)
{
    struct config_watch *f = arg;

    loop_timer_set(&f->timer, loop_now(f->loop).mono_ms + CONFIG_WATCH_MS);
    if (file_stamps_update(f->marks, f->paths, CONFIG_FILES_MAX) || stamped_files_poll(&f->others))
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
    (void)file_stamps_update(f->marks, f->paths, CONFIG_FILES_MAX);
}

void config_watch_stop(struct config_watch *f)
{
    if (f->loop != NULL)
        loop_timer_cancel(&f->timer);
    stamped_files_clear(&f->others);
}
