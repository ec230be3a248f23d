/* `event_recorder`: where Alertmanager's events go (edge/core/alerts/events.h). Read and checked as
 * Alertmanager does. */
#pragma once

#include "common/core/schema/http_config.h"

/* Alertmanager 0.35 introduced both the name of an output and the schema events/v2. So an output
 * with a name gets that schema, and an output without one gets the schema of 0.34. The name is the
 * first member of every kind of output. */
#define RECORDER_NAME_BYTES_MAX 128

struct recorder_stdout_output {
    struct str name;
};

struct recorder_file_output {
    struct str name;
    struct str path; /* empty: a null in the list */
};

struct recorder_webhook_output { /* 0 and less: the default */
    struct str name;
    struct str url; /* empty: a null in the list */
    const struct http_config *http_config;
    int64_t timeout_ms, workers, max_retries, retry_backoff_ms;
    bool batch;
    int64_t batch_max_events, batch_max_bytes, batch_flush_interval_ms;
};

struct event_recorder_config {
    struct config_list files;    /* of struct recorder_file_output */
    struct config_list webhooks; /* of struct recorder_webhook_output */
    struct config_list kafkas;   /* event_recorder_check refuses them */
    struct config_list stdouts;  /* of struct recorder_stdout_output */
};

extern const struct config_section event_recorder_section;

/* Not taken without effect: who reads the topic would miss the events without a word. */
#define EVENT_RECORDER_NO_KAFKA \
    "event_recorder: kafka_outputs do not work here: post the events to a bridge (Kafka's REST " \
    "proxy, Vector) by webhook_outputs, or let a log shipper read them from file_outputs"

/* Whether all outputs work, once events are wanted. NULL is fine. */
MUST_CHECK int event_recorder_check(const struct event_recorder_config *c, struct err *err);
bool event_recorder_has_outputs(const struct event_recorder_config *c);
/* Whether any output uses the selected schema (events/v2 or the 0.34 schema). Accepts NULL. */
bool event_recorder_wants(const struct event_recorder_config *c, bool v2);
