/* Writes a report as the body of an API response. */
#pragma once

#include "global/core/views/report/figures.h"

#define REPORT_ALERTS_MAX 100
#define REPORT_GAPS_MAX 100

/* Appends JSON, or the CSV table that the request names. */
void report_write(struct buf *b, struct report_request *r, const struct report_figures *f,
                  struct interval_zones zones);
