/* The number that an incident records as the highest severity that it has paged (R10).
 *
 * Several priorities of a sender that posts once can share one `severity` label, so the edge counts
 * their rises in the label `severity_rises`. A level is an enum severity, plus SEVERITY_RISE for
 * each such rise. */
#pragma once

#define SEVERITY_RISE 8U

struct global;
struct incident;

/* Returns the level of the unsuppressed firings. Neither of its parts is lower than in `at_least`.
 */
unsigned incident_severity_level(const struct global *g, const struct incident *i,
                                 unsigned at_least);
