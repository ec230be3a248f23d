/* Counts and logs rejected requests by cause, and sends their error responses. */
#pragma once

#include "common/base/base.h"

struct engine_request;
struct global;
struct out;
struct global_rejections;

enum rejection_cause {
    REJECTED_IDENTITY,
    REJECTED_BAD_REQUEST,
    REJECTED_NOT_FOUND,
    REJECTED_FOREIGN_STREAM,
    REJECTED_TOO_MANY_STREAMS,
    REJECTED_TOO_MANY_REPORTS,
    REJECTED_FENCED,
    REJECTED_NEED_BASE,
    REJECTED_UNKNOWN_KIND,
    REJECTED_TOO_LARGE,
    REJECTED_ECHO,
    REJECTED_MAC,
    REJECTED_LINK,
    REJECTED_TOO_MANY_MIRRORS,
    REJECTION_CAUSES
};

struct global_rejections *rejections_new(void);
void rejections_free(struct global *g);

/* Rejects a request. Counts the rejection, records LEDGER_REJECTED, and responds with `status` and
 * {"error":"<cause>"}. */
void global_reject(struct global *g, struct out *out, const struct engine_request *r,
                   enum rejection_cause why, int status, const char *detail);
/* Counts and logs a rejection without sending a response. */
void global_count_rejection(struct global *g, struct out *out, const struct engine_request *r,
                            enum rejection_cause why);
const char *rejection_name(enum rejection_cause why);
uint64_t rejection_count(const struct global *g, enum rejection_cause why);

/* Raises an alarm for each table that stays full, or clears it. While a table is full, edges have
 * to hold back their alerts, and an affected edge also raises its own alarm. Returns the next
 * wake-up time on the monotonic clock. */
int64_t rejections_run_alarms(struct global *g, struct out *out);
