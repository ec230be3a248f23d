/* Describes the limits and error responses of each service, based on the service's documentation. A
 * table entry gives the maximum lengths of fields and messages, the meaning of error responses, the
 * retry delay, and the accepted values of enumerated fields.
 *
 * An integration only builds requests and parses responses. The reaction to a limit or an error is
 * the same for all services, and is implemented in integration.c:
 *   too large   The message is rebuilt with fewer alerts, and then with shorter strings. If the
 *               service rejects it as too large (413 or a matching rule), the smaller message is
 *               sent immediately, within the same attempt. tocsin's default texts are first
 *               shortened as described in template/brevity.h.
 *   temporary   The request is retried, but not before the time that the service asks for.
 *   permanent   The request is not retried.
 *
 * The entries for chat services and webhooks are in service_limits_chat.c, and the others are in
 * service_limits_other.c. */
#pragma once

#include "common/core/integrations/message_helpers.h"

/* The unit in which a service measures the length of a string. */
enum service_unit {
    SERVICE_RUNES, /* Unicode code points. */
    SERVICE_BYTES,
    SERVICE_UTF16, /* UTF-16 code units. A character above U+FFFF counts as two. */
    /* UTF-16 code units of the visible text. Tags do not count, and an entity counts as one. */
    SERVICE_HTML,
};

struct service_limit {
    const char *name; /* Name of the setting. */
    size_t max;       /* 0 if no limit is known. */
    enum service_unit unit;
    /* True if the field lists alerts. If such a field is too long, it is rendered with fewer alerts
     * and states how many are omitted. It is truncated only when a single alert is left. All other
     * fields are rendered from all alerts and truncated. */
    bool lists;
};

enum service_meaning { SERVICE_NO_RULE, SERVICE_TEMPORARY, SERVICE_PERMANENT, SERVICE_TOO_LARGE };

/* A rule that classifies a response which the integration did not treat as a success. The first
 * matching rule applies. If none matches, 408 and 429 are temporary errors and 413 means that the
 * message is too large. */
struct service_error_rule {
    int status;        /* 0 matches any status. */
    const char *words; /* Substring of the response body. NULL matches any body. */
    enum service_meaning meaning;
};

/* Describes where to find the retry delay in the body of an error response. A delay in the body
 * takes precedence over the Retry-After header. */
struct service_wait {
    const char *member; /* Path of a JSON number, such as "parameters/retry_after". */
    const char *after;  /* Alternatively, the text that precedes the number anywhere in the body. */
    int64_t unit_ms;
    /* Integers above this value are in milliseconds instead of unit_ms. 0 disables this rule. */
    int64_t whole_ms_above;
    int64_t least_ms; /* Minimum retry delay, which also applies if there was no response. */
};

/* Maps a rendered value to one of the fixed values that the service accepts for a field. */
struct service_value {
    const char *name; /* Name of the setting. */
    /* Rendered value, compared case-insensitively. NULL matches any value, so it must be the last
     * mapping for its setting. */
    const char *rendered;
    const char *accepted; /* Value that is sent to the service. */
};

struct service {
    const char *name; /* Name of the integration. */
    const char *documents[6];
    struct service_limit texts[8];
    size_t body_bytes_max; /* Maximum size of a request body, or 0 if no limit is known. */
    struct service_error_rule error_rules[16];
    struct service_wait wait;
    const struct service_value *words; /* Terminated by an entry whose name is NULL. */
};

/* Each table is terminated by an entry whose name is NULL. */
extern const struct service services_chat[], services_incident[];

/* Returns the table entry for the integration `name`. If there is none, returns an empty entry
 * without limits, never NULL. */
const struct service *service_find(const char *name);

/* Renders the template `text` of the setting `name` and fits it to the service's length limit. If
 * the setting lists several alerts and is too long, the message fails with -E2BIG and is rebuilt
 * with fewer alerts. */
struct str service_text(struct message *m, const char *name, struct str text);
/* Fits an already rendered string to the service's length limit, as service_text does. Unless the
 * setting lists alerts, the string should have been rendered from all alerts. */
struct str service_fit(struct message *m, const char *name, struct str text);
/* Returns true if the oversized alert list `text` should fail with -E2BIG so that the message is
 * rebuilt, and false if it should be truncated. A list with a single alert is truncated. The
 * exception is a text that was just as long with more alerts. It evidently does not list alerts, so
 * it is rebuilt from all alerts and then truncated. */
bool service_needs_fewer_alerts(struct integration_call *c, struct str text);
/* Maps a rendered value of the setting `name` to a value that the service accepts. Returns the
 * value unchanged if no mapping matches. */
struct str service_value(const struct integration_call *c, const char *name, struct str rendered);

/* These two functions classify an error response and return the minimum delay before a retry. */
enum service_meaning service_meaning(const struct service *s, const struct engine_delivery *d);
int64_t service_wait_ms(const struct service *s, const struct engine_delivery *d);
