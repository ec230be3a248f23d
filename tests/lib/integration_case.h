/* Test fixture for one integration. It loads the integration from a YAML snippet, builds the
 * request for a sample notice, and classifies responses to that request. All data is allocated in
 * the case's arena. */
#pragma once

#include "common/core/integrations/message_helpers.h"
#include "common/core/receivers/receivers_load.h"
#include "common/core/schema/diagnostics.h"

struct integration_case {
    struct arena *arena;
    struct am_global global;
    struct receivers receivers;
    const struct receiver_integration *to;
    struct template_set *templates;
    struct secret_files *files;
    struct integration_env env;
    struct integration_memory memory;
    struct integration_call call; /* State of the last case_build call. */
    struct engine_send send;      /* The request from case_build, or from the last VERDICT_NEXT. */
    struct err err;
};

/* Creates a test case. `kind` is the configuration key without _configs, such as "slack". `entry`
 * is a YAML flow map such as "{channel: '#x'}". `global` is also a flow map, or NULL. An invalid
 * configuration fails the test with the first error. */
struct integration_case *case_new(const char *kind, const char *entry, const char *global);
void case_free(struct integration_case *c);
/* Sets the contents of a file that the integration refers to. If `content` is NULL, the file is
 * unreadable. */
void case_set_file(struct integration_case *c, const char *path, const char *content);

enum case_notice {
    CASE_FIRING,   /* One firing alert. */
    CASE_RESOLVED, /* One resolved alert. */
    CASE_TWO,      /* One firing and one resolved alert. */
    CASE_MANY,     /* 120 firing alerts. */
    CASE_LONG,     /* One alert with a 60,000-byte summary. */
    CASE_UNICODE,  /* One alert with CJK, emoji, combining marks and an invalid byte. */
    CASE_BARE,     /* One alert with only an alertname and no annotations. */
    CASE_NOTICES
};
const struct notice *case_notice(struct integration_case *c, enum case_notice which);

/* Builds the request for the notice. Returns 0, 1 if there is nothing to send, or a negative error
 * code with the message in c->err. */
int case_build(struct integration_case *c, const struct notice *n);
/* Formats the request as "POST URL\nHeader: value\n…\n\nbody". Content-Type comes first, followed
 * by the other headers in their original order. */
const char *case_request(struct integration_case *c);
struct str case_body(const struct integration_case *c);
/* Classifies a response to the last request. The response has no Retry-After header. For
 * VERDICT_NEXT, the follow-up request is stored in c->send. */
struct integration_result case_answer(struct integration_case *c, int status,
                                      const char *content_type, const char *body);
struct integration_result
case_connect_failure(struct integration_case *c); /* Classifies a failure to connect. */
