/* Describes the newest warning that a site has shared, for the text of TocsinSiteSilent. */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct site;

/* Returns a sentence about the newest unsuppressed local alert whose severity is at least
 * `warning`, or "" if there is none. The age is relative to the edge's last report, so the sentence
 * is still correct in later pages. */
struct str newest_warning_text(const struct global *g, const struct site *site, struct arena *a);
