/* Marks the alerts that a rule in global.yml inhibits, so that pages and answers leave them out
 * (rule M9). They still keep their incident open, because another node may not see the source.
 *
 * In both functions, `ix` is NULL if the configuration has no rules. */
#pragma once

#include <stdbool.h>

struct global;
struct index_entry;
struct out;
struct report;
struct rule_index;

/* Decides on a report that has begun an episode or joined an incident. The caller updates its
 * coverage and stores it. */
void inhibited_alerts_note(const struct global *g, struct rule_index *ix, struct report *report);
/* Decides on all firing alerts of the entry's incident, after the decision on the whole incident.
 * Returns false if the caller must repeat this in a later engine step. */
bool inhibited_alerts_review(struct global *g, struct rule_index *ix, const struct index_entry *e,
                             struct out *out);
