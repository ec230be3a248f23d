#include "common/daemon/event_recorder_feed.h"

#include "common/daemon/daemon_internal.h"
#include "common/io/sys/log_writer.h"

#define LOG_COMPONENT "events"

/* Runs a step when the recorder has stopped, so that the shutdown, which waits for the recorder,
 * can continue. */
static void on_stopped(void *arg)
{
    struct engine_input in = {.kind = ENGINE_TICK};

    daemon_step(arg, &in);
}

void daemon_set_events(struct daemon *d, const struct event_recorder_config *c, void *owner,
                       void (*unref)(void *owner))
{
    const struct recorder_options options = {.user_agent = d->program->user_agent,
                                             .destinations = &d->settings->destinations,
                                             .unref = unref,
                                             .on_stopped = on_stopped,
                                             .arg = d};
    struct err err;

    if (d->events == NULL && recorder_new(d->loop, &options, &d->events, &err) < 0) {
        log_error("failed to start the event recorder; events will not be recorded",
                  KV("err", (const char *)err.text));
        unref(owner);
        return;
    }
    recorder_set(d->events, c, owner);
}
