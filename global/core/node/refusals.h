/* Counts and logs rejected requests by cause, and sends their error responses. */
#pragma once

#include "common/base/base.h"

struct engine_request;
struct global;
struct out;
struct refusals;

enum refusal {
    REFUSED_IDENTITY,
    REFUSED_BAD_REQUEST,
    REFUSED_NOT_FOUND,
    REFUSED_FOREIGN_STREAM,
    REFUSED_TOO_MANY_STREAMS,
    REFUSED_TOO_MANY_MEMBERS,
    REFUSED_FENCED,
    REFUSED_NEED_BASE,
    REFUSED_UNKNOWN_KIND,
    REFUSED_TOO_LARGE,
    REFUSED_ECHO,
    REFUSED_MAC,
    REFUSED_LINK,
    REFUSED_TOO_MANY_MIRRORS,
    REFUSALS
};

struct refusals *refusals_new(void);
void refusals_free(struct global *g);

/* Rejects a request. Counts the rejection, records LEDGER_REJECTED, and responds with `status` and
 * {"error":"<cause>"}. */
void global_refuse(struct global *g, struct out *out, const struct engine_request *r,
                   enum refusal why, int status, const char *detail);
/* Counts and logs a rejection without sending a response. */
void global_count_refusal(struct global *g, struct out *out, const struct engine_request *r,
                          enum refusal why);
const char *refusal_name(enum refusal why);
uint64_t refusal_count(const struct global *g, enum refusal why);
