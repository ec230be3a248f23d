/* The protocols in which other monitoring tools send events. A protocol is a stateless adapter that
 * turns a request into events, and an outcome into the response that its clients expect. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/template/template.h"
#include "edge/core/senders/protocols/event.h"

#define SENDER_EVENTS_MAX 5000 /* in one request */
#define SENDER_VENDOR_BYTES_MAX KIB(512)
#define SENDER_WEBHOOK_BYTES_MAX MIB(4)
#define PAGERDUTY_INTEGRATION_PATH "/integration/"

struct json_view;
struct json_writer;

enum sender_outcome {
    SENDER_ACCEPTED,
    SENDER_UNKNOWN_KEY,
    SENDER_MALFORMED, /* The body is not JSON. */
    SENDER_INVALID,
    SENDER_TOO_LARGE,
    SENDER_RATE_LIMITED,
    SENDER_FULL,
    SENDER_UNAVAILABLE,
    SENDER_OUTCOMES
};

struct sender_request {
    const struct sender_protocol *protocol;
    const struct engine_request *http;
    struct template_env env;
    struct arena *arena;

    const struct sender_config *sender;
    struct sender_event *events;
    size_t events_n;
    const char *operation; /* Opsgenie's name for the request */
    struct err err;        /* why the request was rejected */
};

struct sender_protocol {
    const char *name;
    const char *key_field; /* the member of the body that has the key, or NULL to use the header */
    size_t bytes_max;
    const int *statuses; /* the HTTP status for each outcome */
    /* Sets q->events, or fails with q->err. `body` is NULL if the request has no body. It is freed
     * after the call, so the events must not borrow its strings. */
    int (*parse)(struct sender_request *q, const struct json_view *body);
    bool ignores_body;
    /* These functions write the members of the response. */
    void (*write_success)(struct json_writer *w, const struct sender_request *q);
    void (*write_error)(struct json_writer *w, enum sender_outcome outcome, const char *why);
};

extern const struct sender_protocol protocol_pagerduty_v2, protocol_pagerduty_change,
    protocol_pagerduty_url, protocol_pagerduty_v1, protocol_opsgenie, protocol_opsgenie_ping,
    protocol_grafana, protocol_json;

/* Returns the key in the Authorization header, the query or the path, or an empty string. */
struct str sender_request_key(const struct engine_request *r, struct arena *a);
/* Finds the sender by its key, unless q->sender is set already, and parses the events. */
enum sender_outcome sender_request_parse(struct sender_request *q,
                                         const struct sender_configs *all);
struct engine_reply sender_success_reply(const struct sender_request *q);
struct engine_reply sender_error_reply(const struct sender_protocol *p, uint64_t request_id,
                                       enum sender_outcome outcome, const char *why,
                                       struct arena *a);

/* ---- for adapters ---- */

/* Allocates the events of a request. Fails with -E2BIG if there are too many. */
MUST_CHECK int sender_request_reserve(struct sender_request *q, size_t n);
struct sender_event *sender_request_single(struct sender_request *q);
/* Returns a member as text. Other types than strings are written as JSON, and null is empty. */
struct str sender_json_text(const struct json_view *o, const char *key, struct arena *a);
/* Adds each member of an object as an annotation. Any other value is added as `details`. */
void sender_json_annotate(struct sender_event *ev, const struct json_view *details,
                          struct arena *a);
