#include "common/core/config/event_recorder_schema.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"

#define OUTPUT_NAME \
    KEY(name, STR, \
        "Name that identifies the output in metrics and logs. Setting a name also switches the " \
        "output to the `events/v2` schema.")

static int reject(struct err *err, const char *text)
{
    return err_set(err, -EINVAL, "%s", text);
}

#define KEYS_OF struct recorder_file_output
static const struct config_field file_fields[] = {
    OUTPUT_NAME,
    KEY(path, PATH, "File to append events to, with one JSON object per line.",
        .required_by_check = true, .always = true),
};

static int check_file(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct recorder_file_output *c = config;

    return c->path.n > 0 ? 0 : reject(err, "event_recorder file output requires a path");
}

static const struct config_section file_section = {"file output", KEYS(file_fields),
                                                   .check = check_file};

#undef KEYS_OF
#define KEYS_OF struct recorder_webhook_output
static const struct config_field webhook_fields[] = {
    OUTPUT_NAME,
    KEY(url, SECRET_URL, "URL to post events to.", .required_by_check = true, .always = true),
    KEY(http_config, SECTION_REF, "HTTP client settings for this webhook.",
        .section = &http_config_section),
    KEY_AT(timeout, timeout_ms, DURATION, "Timeout for each request. Defaults to `10s`."),
    KEY(workers, INT, "Maximum number of concurrent requests. Defaults to 4.", .min = INT64_MIN,
        .max = INT64_MAX),
    KEY(max_retries, INT,
        "Maximum number of attempts for each request, including the first attempt. Defaults to 3.",
        .min = INT64_MIN, .max = INT64_MAX),
    KEY_AT(retry_backoff, retry_backoff_ms, DURATION,
           "Delay before the first retry. The delay increases with each further retry. Defaults to "
           "`500ms`."),
    KEY(batch, BOOL,
        "Whether to send events in batches, as JSON arrays, instead of one event per request."),
    KEY(batch_max_events, INT, "Maximum number of events in a batch. Defaults to 100.",
        .min = INT64_MIN, .max = INT64_MAX),
    KEY(batch_max_bytes, INT, "Maximum size of a batch in bytes. Defaults to 1 MiB.",
        .min = INT64_MIN, .max = INT64_MAX),
    KEY_AT(batch_flush_interval, batch_flush_interval_ms, DURATION,
           "Maximum time to wait before sending an incomplete batch. Defaults to `100ms`."),
};

static int check_webhook(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct recorder_webhook_output *c = config;
    bool tuned =
        c->batch_max_events != 0 || c->batch_max_bytes != 0 || c->batch_flush_interval_ms != 0;

    if (c->url.n == 0)
        return reject(err, "event_recorder webhook output requires a url");
    if (str_eq_c(c->url, "<secret>"))
        return reject(err, "event_recorder webhook output requires an absolute http(s) url");
    if (c->batch_max_events < 0 || c->batch_max_bytes < 0 || c->batch_flush_interval_ms < 0)
        return reject(err, "event_recorder webhook batch settings cannot be negative");
    if (!c->batch && tuned)
        return reject(err, "event_recorder webhook batch settings require batch: true");
    return 0;
}

static const struct config_section webhook_section = {"webhook output", KEYS(webhook_fields),
                                                      .check = check_webhook};

struct kafka_output {
    struct str name;
    struct str_list brokers;
    struct str topic, client_id, format, acks, compression;
    int64_t buffer_size;
    const struct tls_config *tls;
};

#undef KEYS_OF
#define KEYS_OF struct kafka_output
static const struct config_field kafka_fields[] = {
    OUTPUT_NAME,
    KEY(brokers, STR_LIST, "Addresses of the Kafka brokers, as `host:port`.",
        .required_by_check = true, .always = true),
    KEY(topic, STR, "Kafka topic to publish events to.", .required_by_check = true, .always = true),
    KEY(client_id, STR, "Client ID that identifies the producer to the Kafka brokers."),
    KEY(format, STR, "Encoding of the events: `json` (the default) or `protobuf`."),
    KEY(acks, STR, "Acknowledgements to require from the brokers: `none`, `leader` or `all`."),
    KEY(compression, STR, "Compression codec: `none`, `gzip`, `snappy`, `lz4` or `zstd`."),
    KEY(buffer_size, INT, "Maximum number of buffered events. Defaults to 1,024.", .min = INT64_MIN,
        .max = INT64_MAX),
    KEY_AT(tls_config, tls, SECTION_REF, "TLS settings for connections to the brokers.",
           .section = &tls_config_section),
};

static int check_kafka(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct kafka_output *c = config;

    if (c->brokers.n == 0)
        return reject(err, "event_recorder kafka: at least one broker must be configured");
    if (c->topic.n == 0)
        return reject(err, "event_recorder kafka output requires a topic");
    if (!STR_IS_ONE_OF(c->acks, "", "none", "leader", "all"))
        return reject(err, "event_recorder kafka: acks must be none, leader or all");
    if (!STR_IS_ONE_OF(c->compression, "", "none", "gzip", "snappy", "lz4", "zstd"))
        return reject(err, "event_recorder kafka: unknown compression");
    if (!STR_IS_ONE_OF(c->format, "", "json", "protobuf"))
        return reject(err, "event_recorder kafka: format must be json or protobuf");
    return 0;
}

static const struct config_section kafka_section = {"kafka output", KEYS(kafka_fields),
                                                    .check = check_kafka};

#undef KEYS_OF
#define KEYS_OF struct recorder_stdout_output
static const struct config_field stdout_fields[] = {OUTPUT_NAME};
static const struct config_section stdout_section = {"stdout output", KEYS(stdout_fields)};

#undef KEYS_OF
#define KEYS_OF struct event_recorder_config
static const struct config_field event_fields[] = {
    KEY_AT(file_outputs, files, SECTIONS, "Outputs that append events to files.",
           .section = &file_section, .null_items = true),
    KEY_AT(webhook_outputs, webhooks, SECTIONS, "Outputs that post events to HTTP endpoints.",
           .section = &webhook_section, .null_items = true),
    KEY_AT(kafka_outputs, kafkas, SECTIONS,
           "Not supported. The edge rejects Kafka outputs if the event recorder is enabled, so use "
           "`webhook_outputs` or `file_outputs` instead.",
           .section = &kafka_section, .null_items = true),
    KEY_AT(stdout_outputs, stdouts, SECTIONS, "Outputs that write events to standard output.",
           .section = &stdout_section, .null_items = true),
};

static struct str name_at(struct config_list outputs, const struct config_section *kind, size_t i)
{
    struct str name;

    memcpy(&name, (const char *)outputs.v + i * kind->size, sizeof(name));
    return name;
}

static bool is_valid_name(struct str name)
{
    for (size_t i = 0; i < name.n; i++) {
        char c = ascii_lower(name.p[i]);

        if ((c < 'a' || c > 'z') && !ascii_is_digit(c) && c != '-' && c != '_' && c != '.')
            return false;
    }
    return name.n <= RECORDER_NAME_BYTES_MAX;
}

static int check_names(struct config_list outputs, const struct config_section *kind,
                       struct err *err)
{
    for (size_t i = 0; i < outputs.n; i++) {
        struct str name = name_at(outputs, kind, i);

        if (!is_valid_name(name))
            return err_set(err, -EINVAL,
                           "event_recorder %s name must be at most %d characters long and contain "
                           "only letters, digits, hyphens, underscores and periods",
                           kind->name, RECORDER_NAME_BYTES_MAX);
        for (size_t k = 0; name.n > 0 && k < i; k++) {
            if (str_eq(name, name_at(outputs, kind, k)))
                return err_set(err, -EINVAL, "event_recorder %s name \"" STR_FMT "\" is not unique",
                               kind->name, STR_ARG(name));
        }
    }
    return 0;
}

static int check_outputs(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct event_recorder_config *c = config;

    if (check_names(c->files, &file_section, err) < 0 ||
        check_names(c->webhooks, &webhook_section, err) < 0 ||
        check_names(c->kafkas, &kafka_section, err) < 0)
        return -EINVAL;
    return check_names(c->stdouts, &stdout_section, err);
}

const struct config_section event_recorder_section = {"event_recorder", KEYS(event_fields),
                                                      .check = check_outputs};

int event_recorder_check(const struct event_recorder_config *c, struct err *err)
{
    return c != NULL && c->kafkas.n > 0 ? reject(err, EVENT_RECORDER_NO_KAFKA) : 0;
}

bool event_recorder_has_outputs(const struct event_recorder_config *c)
{
    return c != NULL && c->files.n + c->webhooks.n + c->stdouts.n > 0;
}

static bool any_uses_schema(struct config_list outputs, const struct config_section *kind, bool v2)
{
    for (size_t i = 0; i < outputs.n; i++) {
        if ((name_at(outputs, kind, i).n > 0) == v2)
            return true;
    }
    return false;
}

bool event_recorder_wants(const struct event_recorder_config *c, bool v2)
{
    return c != NULL && (any_uses_schema(c->files, &file_section, v2) ||
                         any_uses_schema(c->webhooks, &webhook_section, v2) ||
                         any_uses_schema(c->stdouts, &stdout_section, v2));
}
