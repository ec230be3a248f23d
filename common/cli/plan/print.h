/* Prints the findings of "tocsinctl plan" as text, Markdown or JSON. */
#pragma once

#include "global/core/oncall/comparison/report.h"

enum report_format { REPORT_TEXT, REPORT_MARKDOWN, REPORT_JSON };

/* Prints to stdout. Text and Markdown show at most `limit` rows of each part. */
void report_print(const struct plan_report *r, enum report_format format, size_t limit);
