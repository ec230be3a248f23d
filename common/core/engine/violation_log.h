/* Logs the violated invariants and preconditions of an engine. */
#pragma once

#include "common/base/invariant.h"
#include "common/base/str.h"

struct out;

/* Logs the first violation since the last call, but at most one each minute. `incident` is "" if it
 * is not known which incident caused the violation. */
void violations_log(struct violations *v, struct str incident, int64_t mono_ms, struct out *out);
