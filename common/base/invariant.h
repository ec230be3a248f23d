/* States invariants and preconditions in code that must continue to page even if it has a bug.
 *
 * A violation is counted, and the engine logs it at the end of its step (engine/violation_log.h).
 * Execution continues, so REQUIRE never replaces a check that memory safety depends on. Builds with
 * sanitizers, which only the tests use, abort instead. */
#pragma once

#include "common/base/poison.h"

#include <assert.h>
#include <stdint.h>

struct violations {
    uint64_t total;
    const char *unlogged; /* The first violated condition that has not been logged, or NULL. */
    int64_t quiet_until_mono_ms;
};

__attribute__((cold)) void violations_add(struct violations *v, const char *condition);

/* The condition must have no side effects. */
#if POISONS
#define REQUIRE(violations, condition) ((void)(violations), assert(condition))
#else
#define REQUIRE(violations, condition) \
    ((condition) ? (void)0 : violations_add((violations), __FILE__ ": " #condition))
#endif

#define IMPLIES(premise, conclusion) (!(premise) || (conclusion))
