/* Delivers events to the outputs of Alertmanager's `event_recorder`, which are files, standard
 * output and webhooks. An output never blocks the event loop. Each has a separate queue, and events
 * that do not fit are dropped and counted. File outputs share a few threads, so they stall if
 * several of them hang at once. Webhooks use a dedicated HTTP client, so they do not compete with
 * notifications for connections. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/sys/loop.h"

#define RECORDER_STOP_MS (2 * MS_PER_S) /* Time allowed for flushing queued events at shutdown. */

struct destinations;
struct recorder;
struct event_recorder_config;

struct recorder_options {
    const char *user_agent;
    /* Restricts the networks that webhooks may connect to, as in struct client_options. */
    const struct destinations *destinations;
    /* Releases a reference to the owner of a configuration (see recorder_set). */
    void (*unref)(void *owner);
    /* Called after recorder_stop, once all queues are empty or RECORDER_STOP_MS has passed. */
    loop_fn on_stopped;
    void *arg;
};

MUST_CHECK int recorder_new(struct loop *loop, const struct recorder_options *o,
                            struct recorder **ret, struct err *err);
/* Switches to the outputs of `c`, or to none if it is NULL. Removed outputs still write their
 * queued events. Takes over one reference to `config_owner`, which keeps `c` alive. */
void recorder_set(struct recorder *o, const struct event_recorder_config *c, void *config_owner);
void recorder_add(struct recorder *o, const struct engine_event *v, size_t n);
/* Starts the shutdown. Returns true if no events are queued or RECORDER_STOP_MS has passed since
 * the first call. Otherwise on_stopped is called later. It is safe to call this repeatedly. */
bool recorder_stop(struct recorder *o);
void recorder_free(struct recorder *o); /* Accepts NULL. */
void recorder_metrics(const struct recorder *o, struct buf *b);
