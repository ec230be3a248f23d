/* Measures and truncates HTML messages by their visible text. Any tag name is accepted, and a "<"
 * without a matching ">" counts as text. */
#pragma once

#include "common/base/arena.h"

/* Returns the visible length in UTF-16 code units. Tags do not count, and an entity counts as
 * one. */
size_t html_text_size(struct str html);
/* Truncates the HTML to at most `max` visible UTF-16 code units, including the "…" that is
 * appended, and closes all open tags. */
struct str html_text_truncate(struct str html, size_t max, struct arena *a);
