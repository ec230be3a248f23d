/* The invariants of an incident, which hold whenever an engine step has finished processing it. */
#pragma once

struct global;
struct incident;
struct out;

/* Counts and logs a violation, and changes nothing else, so that paging continues. Builds with
 * sanitizers abort instead. The cost does not depend on the number of alerts. */
void invariants_check(struct global *g, const struct incident *i, struct out *out);
