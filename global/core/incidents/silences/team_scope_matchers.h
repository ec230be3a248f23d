/* Converts a silence that is limited to certain teams into plain matcher sets. Edges, and any
 * Alertmanagers in their clusters, can apply these sets without knowing about teams.
 *
 * An alert belongs to the deepest team whose `owns` matchers match it. Each set therefore combines
 * the silence's matchers, the matchers of one covered team, and one negated matcher of each deeper
 * team that is not covered. The result depends only on the arguments. */
#pragma once

#include "common/base/base.h"

#define SILENCE_SCOPE_SETS_MAX 32

struct arena;
struct global_config;
struct matchers;

/* Computes matcher sets such that an alert matches at least one set exactly if it matches `m` and
 * belongs to one of `teams`. `teams` has one flag per team index. *ret_n is 0 if no such alert can
 * exist. The sets are allocated in the arena, and their regular expressions are not compiled.
 * Returns false if more than SILENCE_SCOPE_SETS_MAX sets are needed or the computation is too
 * expensive. */
bool silence_scope(const struct global_config *c, const bool *teams, const struct matchers *m,
                   struct arena *a, struct matchers **ret, size_t *ret_n);
