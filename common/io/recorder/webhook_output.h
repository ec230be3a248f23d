/* A webhook that takes events, one a request or several as an array, by a few requests at a time.
 * What finds no room in its queue is dropped. A request that fails is made again, some times. */
#pragma once

#include "common/core/config/event_recorder.h"
#include "common/io/client/client.h"
#include "common/io/recorder/counters.h"
#include "common/io/sys/loop.h"

#define RECORDER_WEBHOOK_WAITING_MAX 1024
#define RECORDER_WEBHOOK_WAITING_BYTES MIB(16)
#define RECORDER_WEBHOOK_WORKERS_MAX 64

struct recorder_webhook;

struct recorder_webhooks { /* what they share */
    struct loop *loop;
    struct client *client; /* asked for RECORDER_WEBHOOK_WORKERS_MAX connections a queue */
    uint64_t last_id;
    loop_fn on_idle;
    void *arg;
};

/* The configuration is lent for as long as it lives, or until the next recorder_webhook_follow. */
struct recorder_webhook *recorder_webhook_new(struct recorder_webhooks *all,
                                              const struct recorder_webhook_output *c,
                                              struct recorder_count *count);
/* True when c says the same as what it was made of: from now on it lends c. */
bool recorder_webhook_follow(struct recorder_webhook *h, const struct recorder_webhook_output *c);
void recorder_webhook_add(struct recorder_webhook *h, const struct engine_event *v, size_t n);
/* Not to wait for more events before it sends those that it has. */
void recorder_webhook_hurry(struct recorder_webhook *h);
/* False when the answer is not one of its requests'. */
bool recorder_webhook_delivered(struct recorder_webhook *h, const struct client_result *r);
bool recorder_webhook_idle(const struct recorder_webhook *h);
void recorder_webhook_free(struct recorder_webhook *h); /* what it has is dropped */
