/* An entry of a receiver as a configuration has it, and notices to say by it: what request comes
 * out, and what an answer to it means. Everything lies in the case's arena. */
#pragma once

#include "common/core/integrations/message.h"
#include "common/core/receivers/receivers.h"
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
    struct integration_call call; /* of the last case_build */
    struct engine_send send;      /* what it made, or the last NEXT */
    struct err err;
};

/* `kind` as in the file, without _configs ("slack"); `entry` a YAML flow map ("{channel: '#x'}");
 * `global` one, too, or NULL. A configuration that is refused fails the test with its mistakes. */
struct integration_case *case_new(const char *kind, const char *entry, const char *global);
void case_free(struct integration_case *c);
/* What a file that the entry names holds; `content` NULL: it can't be read. */
void case_set_file(struct integration_case *c, const char *path, const char *content);

enum case_notice {
    CASE_FIRING,   /* one alert */
    CASE_RESOLVED, /* the same, over */
    CASE_TWO,      /* one of each */
    CASE_MANY,     /* 120 firing ones */
    CASE_LONG,     /* one, with a summary of 60,000 bytes */
    CASE_UNICODE,  /* one, with CJK, emoji, combining marks and an invalid byte */
    CASE_BARE,     /* one without annotations, with alertname alone */
    CASE_NOTICES
};
const struct notice *case_notice(struct integration_case *c, enum case_notice which);

/* 0, 1 (nothing to say) or the error that build gave; c->err has its words. */
int case_build(struct integration_case *c, const struct notice *n);
/* "POST URL\nHeader: value\n…\n\nbody", headers in the order of the send, Content-Type first. */
const char *case_request(struct integration_case *c);
struct str case_body(const struct integration_case *c);
/* The answer to what was last sent; NEXT leaves its request in c->send. retry_after_ms -1: none. */
struct judgement case_answer(struct integration_case *c, int status, const char *content_type,
                             const char *body);
struct judgement case_lost(struct integration_case *c); /* no answer came */
