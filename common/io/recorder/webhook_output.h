/* Posts events to a webhook, either one per request or batched as a JSON array, with a limited
 * number of concurrent requests. Events that do not fit in the queue are dropped. A failed request
 * is retried a limited number of times. */
#pragma once

#include "common/core/config/event_recorder_schema.h"
#include "common/io/client/client.h"
#include "common/io/recorder/counters.h"
#include "common/io/sys/loop.h"

#define RECORDER_WEBHOOK_WAITING_MAX 1024
#define RECORDER_WEBHOOK_WAITING_BYTES MIB(16)
#define RECORDER_WEBHOOK_WORKERS_MAX 64

struct recorder_webhook;

struct recorder_webhooks { /* State shared by all webhook outputs. */
    struct loop *loop;
    struct client *client; /* Must allow RECORDER_WEBHOOK_WORKERS_MAX connections per queue. */
    uint64_t last_id;
    loop_fn on_idle;
    void *arg;
};

/* Creates a webhook output. It borrows the configuration `c` until it is freed or until
 * recorder_webhook_adopt_config replaces the configuration. */
struct recorder_webhook *recorder_webhook_new(struct recorder_webhooks *all,
                                              const struct recorder_webhook_output *c,
                                              struct recorder_count *count);
/* If `c` has the same settings as the current configuration, switches to borrowing `c` and returns
 * true. */
bool recorder_webhook_adopt_config(struct recorder_webhook *h,
                                   const struct recorder_webhook_output *c);
void recorder_webhook_add(struct recorder_webhook *h, const struct engine_event *v, size_t n);
/* Makes the output send queued events without waiting for a batch to fill. */
void recorder_webhook_flush(struct recorder_webhook *h);
/* Handles the result of an HTTP request. Returns false if the request does not belong to this
 * output. */
bool recorder_webhook_delivered(struct recorder_webhook *h, const struct client_result *r);
bool recorder_webhook_idle(const struct recorder_webhook *h);
/* Frees the output and counts its unsent events as dropped. */
void recorder_webhook_free(struct recorder_webhook *h);
