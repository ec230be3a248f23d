/* Serves GET /api/v1/status. A status check asks every global node for its report (self_check.h),
 * and ends when all reports have arrived or the time is up. Nothing about it is stored. */
#pragma once

#include "common/base/str.h"

#define STATUS_REPORT_PURPOSE STR("status report")
#define STATUS_REQUESTS_MAX 100

struct engine_request;
struct global;
struct metrics;
struct out;
struct status_requests;

struct status_requests *status_requests_new(void);
void status_requests_free(struct global *g);

void status_get(struct global *g, const struct engine_request *r, struct out *out);
/* Handles the encrypted report of a node. */
void status_on_report(struct global *g, struct str node, uint64_t check, struct str report);
/* Starts and ends checks. Returns the next wake-up time (monotonic). */
int64_t status_run(struct global *g, struct out *out);
void status_metrics(const struct global *g, struct metrics *m);
