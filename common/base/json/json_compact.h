/* JSON copied as Go's encoder copies it: without white space between its parts, with <, >, & and
 * U+2028/9 escaped. For documents that a person wrote and that go into ours as they are. */
#pragma once

#include "common/base/buf.h"

#define JSON_COMPACT_DEPTH_MAX 200

/* False when the text is not one JSON value, or nested too deep: then what was added to b is of no
 * use. Each byte of invalid UTF-8 becomes U+FFFD. */
MUST_CHECK bool json_compact(struct str text, struct buf *b);
