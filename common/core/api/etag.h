/* A page asks again and again for what has mostly not changed. Its answers have a tag, and a
 * request that names the present one gets a 304 without anything being written for it. */
#pragma once

#include "common/core/engine/engine.h"

/* What no version tells (who pages, how long ago) is shown so late at most. */
#define POLL_OLD_MS (15 * MS_PER_S)

/* version: another number whenever another answer may be right. In the arena. */
struct str poll_tag(const struct engine_request *r, struct str boot, uint64_t version,
                    struct now now, struct arena *a);
/* True when the tag is the one that the request names: then it has its answer. */
bool poll_answered(const struct engine_request *r, struct str tag, struct out *out);
/* Puts the tag on the answer of this step, if that is a good one. */
void poll_mark(const struct engine_request *r, struct str tag, struct out *out);
