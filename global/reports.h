/* Serves GET /api/v1/report once the engine has authorized the request. A report waits until the
 * pending incident summaries are in the history, and is then computed on the history's query
 * thread, so that it never delays a page. GET /api/v1/postmortem is served in the same way. */
#pragma once

#include "common/daemon/daemon.h"

#define REPORT_PATH "/api/v1/report"
#define POSTMORTEM_PATH "/api/v1/postmortem"

struct reports;

/* Call it after the engine has restored its rows. */
struct reports *reports_new(struct daemon *d, const struct engine *e);
/* Stops all work. Call it before the history is freed, and reports_free after that. Both accept
 * NULL. */
void reports_stop(struct reports *r);
void reports_free(struct reports *r);

void reports_record(struct reports *r, const struct engine_output *o, struct now now);
void reports_serve(struct reports *r, uint64_t request_id, struct str path, struct str query);
