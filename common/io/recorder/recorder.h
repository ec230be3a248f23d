/* The outputs of Alertmanager's `event_recorder`: files, standard output, webhooks. Nothing here
 * makes the loop wait, and none of them another: each has a queue of its own, what finds no room in
 * it is dropped and counted. Requests go by a client of their own, so that they take no place from
 * notifications. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/sys/loop.h"

#define RECORDER_STOP_MS (2 * MS_PER_S) /* for what waits at a stop */

struct destinations;
struct recorder;
struct event_recorder_config;

struct recorder_options {
    const char *user_agent;
    const struct destinations *destinations; /* as in client.h */
    /* The lifetime of what configurations lie in. */
    void (*unref)(void *owner);
    /* After recorder_stop: nothing waits any more, or its time is over. */
    loop_fn on_stopped;
    void *arg;
};

MUST_CHECK int recorder_new(struct loop *loop, const struct recorder_options *o,
                            struct recorder **ret, struct err *err);
/* From now on events go to these (NULL: to none); what the others still have is written. Takes over
 * a reference to the owner, in which c lies. */
void recorder_set(struct recorder *o, const struct event_recorder_config *c, void *owner);
void recorder_add(struct recorder *o, const struct engine_event *v, size_t n);
/* True when nothing waits; otherwise on_stopped follows. May be asked again. */
bool recorder_stop(struct recorder *o);
void recorder_free(struct recorder *o); /* NULL is fine */
void recorder_metrics(const struct recorder *o, struct buf *b);
