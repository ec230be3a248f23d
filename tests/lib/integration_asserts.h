/* Assertions for table-driven tests of integrations. They check the request that an integration
 * builds for a notice, and how it classifies responses.
 *
 * `kind`, `entry` and `global` are passed to case_new. The integration may refer to a file named
 * "f", whose contents are `file`. If `file` is NULL, the file is unreadable. */
#pragma once

#include "tests/lib/integration_case.h"
#include "tests/lib/test.h"

struct sending {
    const char *kind, *entry, *global, *file;
};

/* Creates a test case and builds its request. Free the result with case_free. */
struct integration_case *sending_built(const struct sending *s, enum case_notice which);

/* The message_group_hash of the notices from case_notice. */
#define SENDING_HASH "d4061866bc333de2350285b0452a21f78349e3d63b4f06b6c956f64f95d7be36"
/* Returns a notice with one alert. `pairs` is a NULL-terminated list of alternating names and
 * values. They are used as the alert's labels and annotations, as the common labels and
 * annotations, and as the group labels. */
const struct notice *notice_of(struct integration_case *c, const char *const *pairs);

/* Asserts that the request, as formatted by case_request, equals `want`. */
void assert_sends(const struct sending *s, enum case_notice which, const char *want);
/* Asserts that the request body, without its final newline, equals `want`. */
void assert_body(const struct sending *s, enum case_notice which, const char *want);
/* The error that the template "{{ .Nope }}" produces. */
#define NOPE_TEMPLATE_ERROR \
    "template: :1:3: executing \"\" at <.Nope>: can't evaluate field Nope in type *template.Data"
/* Asserts that a request is built despite a template error, and that the error is recorded as
 * ignored. `message` must end with the recorded message. */
void assert_template_error_ignored(struct integration_case *c, const char *message);
/* Asserts that building the request fails with the error code `want` and the text `message`. If
 * `want` is 0, behaves like assert_template_error_ignored instead. */
void assert_request_not_built(const struct sending *s, int want, const char *message);

struct response_row {
    int status;
    const char *body;
    enum verdict verdict;
    const char *reason; /* Expected failure reason, or NULL for success. */
    const char *error;
    const char *content_type; /* Defaults to application/json. */
    int64_t retry_after_s;    /* 0 omits the Retry-After header. */
    int64_t delay_ms;
};

/* Asserts how the integration classifies a response to the case's last request. */
void assert_response(struct integration_case *c, const struct response_row *row);
/* Checks each row as the response to a new request. Also asserts that a failure to connect is
 * retried. */
void assert_responses(const struct sending *s, const struct response_row *v, size_t n);

/* Asserts the default handling of responses other than 2xx, of which only 408, 429 and 5xx are
 * retried. `before` is the expected prefix of each error message. */
void assert_default_error_responses(const struct sending *s, const char *before);
/* Asserts that any 2xx response counts as success regardless of its body, and then runs
 * assert_default_error_responses. */
void assert_default_responses(const struct sending *s, const char *before);
/* Asserts that an integration of this kind that only sets "webhook_url_file: f" sends to the URL in
 * that file. */
void assert_webhook_url_file(const char *kind);

/* Returns the string at a path in the JSON request body, for example "attachments/0/title". */
struct str sending_text(const struct integration_case *c, const char *path);

#define HOSTILE_TEXTS 500

/* Asserts that hostile strings cannot break the request. Uses each of HOSTILE_TEXTS strings in turn
 * as the value of all labels and annotations. The body must keep the same JSON structure as with a
 * harmless string, and must contain the hostile string wherever the harmless one appeared.
 *
 * The integration's templates can access the string as .CommonAnnotations.evil. If `shown` is not
 * NULL, it converts the string to the form that the service should receive. */
void assert_hostile_strings_escaped(const struct sending *s,
                                    struct str (*shown)(struct str text, struct arena *a));
