/* Stores the labels and other strings of a report in one block. The edges of a site normally report
 * the same strings for an alert, so their reports share the block. */
#pragma once

struct report;
struct report_state;
struct report_texts;

/* Replaces report->s with a deep copy of `state`. */
void report_copy_state(struct report *report, const struct report_state *state);
/* Releases a report's reference to the block, which may be NULL. */
void report_texts_unref(struct report_texts *t);
