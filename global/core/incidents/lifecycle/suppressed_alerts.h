/* Resolves an incident although suppressed alerts are still firing, and looks after them (rule M9).
 *
 * They stay in the resolved incident as bystanders (incidents/record/standing.h). The end of a
 * suppression within reopen_window reopens it. After that window or a forced resolve, they move to
 * the next generation. */
#pragma once

#include <stdbool.h>

struct global;
struct incident;
struct report;
struct out;

/* Resolves the incident of a report that has just stopped firing, if the rest is suppressed. */
void suppressed_resolve_after(struct global *g, const struct report *report, struct out *out);
/* Resolves the incident because another node has, which may have seen other events first. */
void suppressed_follow_resolve(struct global *g, struct incident *i, const struct incident *remote,
                               struct out *out);

/* Takes the alerts back from the next generation if another node has reopened the incident while
 * this node was away. Call it before merging that node's copy. */
void suppressed_undo_move(struct global *g, struct incident *i, const struct incident *remote,
                          struct out *out);

/* Returns whether the firing report joins the resolved incident without reopening it. */
bool suppressed_stays_aside(const struct global *g, const struct incident *i,
                            const struct report *report);
/* Sets the standing of a report that has begun to fire in an incident that was resolved. */
void suppressed_note_return(const struct global *g, struct report *report);

/* Reopens the incident or moves its bystanders if that is due, and applies requests to them. */
void suppressed_review(struct global *g, struct incident *i, struct out *out);
/* Returns whether the incident has had only bystanders, and no step or answer. */
bool suppressed_were_alone(const struct incident *i);
