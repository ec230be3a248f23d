/* Raises TocsinUpgradeIncomplete if a global node or an edge has had a lower protocol number than
 * this node for an hour. The alarm changes nothing else, so the peer's alerts still page. */
#pragma once

#include "common/base/base.h"

struct global;
struct out;

struct outdated_peers *outdated_peers_new(void); /* The caller frees the result with free. */

/* Returns the next wake-up time. */
int64_t outdated_peers_run(struct global *g, struct out *out);
