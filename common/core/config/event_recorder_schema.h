/* Schema for the `event_recorder` section, which configures the outputs for Alertmanager-compatible
 * events (see edge/core/alerts/recorder_events.h). It is parsed and validated as in Alertmanager.
 */
#pragma once

#include "common/core/schema/http_config.h"

/* Alertmanager 0.35 introduced both output names and the events/v2 schema. An output with a name
 * therefore uses events/v2, and an output without one uses the 0.34 schema. The name must be the
 * first member of every output struct. */
#define RECORDER_NAME_BYTES_MAX 128

struct recorder_stdout_output {
    struct str name;
};

struct recorder_file_output {
    struct str name;
    struct str path;
};

struct recorder_webhook_output { /* A numeric setting of 0 or less selects the default. */
    struct str name;
    struct str url;
    const struct http_config *http_config;
    int64_t timeout_ms, workers, max_retries, retry_backoff_ms;
    bool batch;
    int64_t batch_max_events, batch_max_bytes, batch_flush_interval_ms;
};

struct event_recorder_config {
    struct config_list files;    /* Items are struct recorder_file_output. */
    struct config_list webhooks; /* Items are struct recorder_webhook_output. */
    struct config_list kafkas;   /* Unsupported. Rejected by event_recorder_check. */
    struct config_list stdouts;  /* Items are struct recorder_stdout_output. */
};

extern const struct config_section event_recorder_section;

/* Kafka outputs are rejected instead of ignored, because consumers of the topic would otherwise
 * silently miss events. */
#define EVENT_RECORDER_NO_KAFKA \
    "event_recorder: kafka_outputs is not supported; use webhook_outputs with a bridge such as " \
    "Kafka REST Proxy or Vector, or use file_outputs with a log shipper"

/* Returns an error if an unsupported output is configured. Call it when event recording is enabled.
 * `c` may be NULL. */
MUST_CHECK int event_recorder_check(const struct event_recorder_config *c, struct err *err);
bool event_recorder_has_outputs(const struct event_recorder_config *c);
/* Returns whether any output uses the events/v2 schema (if `v2` is true) or the 0.34 schema (if
 * false). `c` may be NULL. */
bool event_recorder_wants(const struct event_recorder_config *c, bool v2);
