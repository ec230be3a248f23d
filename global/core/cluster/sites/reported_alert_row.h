/* Reads and writes a report's state as JSON. The format is used for the rows of a batch and, with a
 * few more fields, for GLOBAL_ROW_REPORT rows in the database.
 *
 * Reading truncates strings to the limits in reported_alerts.h and marks each truncation with "…".
 * It also drops excess labels and annotations. Oversized rows are not rejected, because an edge
 * accepts everything that Alertmanager accepts and a long annotation must not prevent a page. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"

struct report_state;

struct report_row_limits {
    uint64_t truncated; /* Number of strings that were truncated or dropped. */
};

/* Parses a row into *ret and sets its `site` label to `site`. The strings are in `arena`. Returns
 * -EINVAL if a field has the wrong type, or if state, episode or seq is missing. */
MUST_CHECK int report_row_read(const struct json_view *o, struct str site, struct arena *arena,
                               struct report_state *ret, struct report_row_limits *limits,
                               struct err *err);
/* Completes a row that report_row_read has read for the `reporting` site. The caller must have
 * checked that this site may report for `site`. */
void report_row_set_site(struct report_state *s, struct str reporting, struct str site,
                         struct arena *a);
/* Writes the state's fields into a JSON object that is already open. */
void report_row_write(struct json_writer *w, const struct report_state *s);
