#include "common/core/config/tracing_schema.h"

static int reject(struct err *err, const char *text)
{
    return err_set(err, -EINVAL, "%s", text);
}

#define KEYS_OF struct tracing_config
static const struct config_field tracing_fields[] = {
    KEY(client_type, STR, "Protocol for exporting traces: `grpc` or `http`.", .fallback = "grpc"),
    KEY(endpoint, STR, "Address of the tracing collector.", .required_by_check = true),
    KEY(sampling_fraction, FLOAT, "Fraction of requests to trace, from 0 to 1."),
    KEY(insecure, BOOL, "Whether to connect to the tracing endpoint without TLS."),
    KEY_AT(tls_config, tls, SECTION_REF,
           "TLS settings for the tracing endpoint. Paths in this block are relative to the working "
           "directory.",
           .section = &tls_config_section, .as_written = true),
    KEY(headers, SECTION_MAP,
        "Additional headers for requests to the tracing endpoint, keyed by header name.",
        .section = &http_header_section, .as_written = true),
    KEY(compression, STR, "Compression for exported traces. The only supported value is `gzip`."),
    KEY_AT(timeout, timeout_ms, DURATION,
           "Timeout for exporting traces. If unset, the protocol's default applies."),
};

static int check_tracing(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct tracing_config *c = config;

    if (!str_eq_c(c->client_type, "grpc") && !str_eq_c(c->client_type, "http"))
        return err_set(err, -EINVAL,
                       "expected tracing client type to be to be http or grpc, but got " STR_FMT,
                       STR_ARG(str_sub(c->client_type, 0, 60)));
    if (c->endpoint.n == 0)
        return reject(err, "tracing endpoint must be set");
    if (c->compression.n > 0 && !str_eq_c(c->compression, "gzip"))
        return err_set(err, -EINVAL,
                       "invalid compression type " STR_FMT " provided, valid options: gzip",
                       STR_ARG(str_sub(c->compression, 0, 60)));
    return 0;
}

const struct config_section tracing_section = {"tracing", KEYS(tracing_fields),
                                               .check = check_tracing};
