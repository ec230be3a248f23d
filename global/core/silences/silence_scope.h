/* What a person's silence may silence, said without teams. An alert's owner is the deepest team
 * whose `owns` holds, so "what my teams own" becomes: the silence's matchers and those of one of my
 * teams, and of each deeper team of others one matcher must not hold. Edges, and the Alertmanagers
 * in their clusters, apply such sets as they are. Pure. */
#pragma once

#include "common/base/base.h"

#define SILENCE_PLAIN_MAX 32

struct arena;
struct global_config;
struct matchers;

/* Sets, of which one holds for just those alerts that match `m` and belong to one of `teams` (by
 * index); none (*ret_n 0): there are no such alerts. They lie in the arena and lend texts;
 * regular expressions are not compiled. False: it takes more than SILENCE_PLAIN_MAX of them, or is
 * too much work. */
bool silence_scope(const struct global_config *c, const bool *teams, const struct matchers *m,
                   struct arena *a, struct matchers **ret, size_t *ret_n);
