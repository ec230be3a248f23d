/* Selects audit entries among the history's lines, and converts them to the format of the audit
 * API. This code runs on the history's reader thread. */
#pragma once

#include "common/io/history/history.h"

struct json_view;

/* Parses the entry into the arena. Returns NULL unless it passes the query's filters. */
const struct json_view *audit_entry_select(const struct history_query *q, struct str line,
                                           struct arena *a);
void audit_entry_write(struct json_writer *w, const struct json_view *entry,
                       struct history_position at);
