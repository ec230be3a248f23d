/* Applies the `inhibit_rules` of global.yml, and maintains `inhibition` in each incident. An
 * incident is inhibited if each of its unsuppressed alerts has an active source (source_state.h).
 *
 * A source is shadowed if all of its own alerts have a source whose state is at least as high. A
 * shadowed source inhibits nothing, whether or not it is inhibited itself. The source of an
 * inhibited incident is therefore never inhibited, and active sources in a cycle are all paged. The
 * result does not depend on the order of events, so two nodes with the same information never pause
 * each other's sources.
 *
 * Inhibitions are not replicated. Each node derives them from its own incidents, and
 * a paging node that sees no active source sends the page. */
#pragma once

#include "common/base/now.h"

/* Maximum time for which an incident waits for a source whose first page is on its way. */
#define INHIBITION_WAIT_MS (10 * MS_PER_S)
/* No rule applies once the live nodes have had different teams or rules for this long. The delay
 * leaves time to reload the nodes one after another. */
#define INHIBITION_DISAGREEMENT_MS (30 * MS_PER_S)
/* Interval at which the state of each source is checked, in addition to every change. */
#define INHIBITION_RECHECK_MS (5 * MS_PER_S)

struct global;
struct incident;
struct index_matches;
struct inhibitions;
struct out;
struct report;
struct silence;

struct inhibitions *inhibitions_new(void);
/* Frees the state. All incidents must have been freed. */
void inhibitions_free(struct global *g);
/* Applies the new configuration. The previous configuration must still be valid. */
void inhibitions_on_config(struct global *g);

/* Queues an incident whose alerts or escalation have changed for inhibitions_run. */
void inhibition_review(struct global *g, struct incident *i);
/* Decides on a firing alert of an incident immediately, before a page can include it. */
void inhibition_note_report(struct global *g, struct report *report);
/* Lets a source that resolved just before a restart inhibit for the rest of its minute. */
void inhibition_restore(struct global *g, struct incident *i);
/* Removes an incident that is about to be freed. */
void inhibition_forget(struct global *g, struct incident *i);
/* Decides on the queued incidents and on those that depend on them. Marks an incident as changed if
 * the decision differs from the previous one. */
void inhibitions_run(struct global *g, struct out *out);
int64_t inhibitions_next_ms(const struct global *g);

size_t inhibited_count(const struct global *g);
/* Counts the unacknowledged incidents whose inhibition the silence would end, because it covers
 * their sources but not their own alerts. If there are any, *ret_example is one of them. */
size_t inhibitions_ended_by(const struct global *g, const struct silence *s,
                            const struct incident **ret_example);
/* These functions store the incidents that inhibit `i`, or that `i` inhibits, in the empty list
 * *ret. The result is sorted by ID and has no duplicates. */
void inhibition_sources(const struct incident *i, struct index_matches *ret);
void inhibition_targets(const struct incident *i, struct index_matches *ret);
/* Works like inhibition_sources for one alert, whose incident need not be inhibited. */
void inhibition_sources_of_alert(const struct global *g, const struct report *report,
                                 struct index_matches *ret);
