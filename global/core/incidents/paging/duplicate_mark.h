/* M8: decides whether a page is marked as a possible duplicate. The rule is cautious. It asks only
 * whether something has failed since the page's cause, and never what another node has seen. */
#pragma once

#include "global/core/incidents/record/incident.h"

struct split_watch;

struct split_watch *split_watch_new(void);
/* Records whether this node lacks a peer or shares paging duty. Call it in every engine step. */
void split_watch_run(const struct global *g);

enum doubt doubt_since(const struct global *g, const struct incident *i, int64_t cause_mono_ms);
/* Call it before the step is recorded. `takes_over` means that another node was to take it. */
enum doubt doubt_of_next_step(const struct global *g, const struct incident *i, bool takes_over);
/* Returns the value of `possible_duplicate`, which is "" for DOUBT_NONE. */
const char *doubt_name(enum doubt doubt);
