/* Whether files that a running daemon reads again are in force. Each part that does so keeps one of
 * these: a try that fails leaves what was loaded before, and is a state until one succeeds. */
#pragma once

#include "common/base/err.h"

struct load_state {          /* all zero: in force */
    int64_t failing_wall_ms; /* since when every try has failed; 0: the last one was good */
    char reason[480];        /* of the last try */
};

/* True when that is news: it has begun, or has another reason. */
bool load_state_failed(struct load_state *s, const char *reason);
void load_state_taken(struct load_state *s);

static inline bool load_state_fails(const struct load_state *s)
{
    return s->failing_wall_ms != 0;
}
