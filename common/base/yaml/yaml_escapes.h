/* Preprocesses YAML escapes that Go's library accepts but libyaml rejects. */
#pragma once

#include "common/base/arena.h"

/* Replaces \' with ' inside double-quoted strings. Line numbers are preserved, but columns may
 * shift. The input must be UTF-8. It is returned unchanged if it has no such escape, or if more
 * than a few hundred strings contain one. */
struct str yaml_unescape_quotes(struct str text, struct arena *a);
