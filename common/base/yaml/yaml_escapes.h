/* What Go's library reads in YAML and libyaml refuses. */
#pragma once

#include "common/base/arena.h"

/* Go takes \' between double quotes; here it becomes a bare '. Lines stay, columns may not. The
 * text is UTF-8, and returned as it is when it has none, or more than a few hundred texts with it.
 */
struct str yaml_unescape_quotes(struct str text, struct arena *a);
