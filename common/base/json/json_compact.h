/* Copies JSON the way Go's encoder does, removing insignificant whitespace and escaping <, >, &,
 * U+2028 and U+2029. It is used to embed user-written JSON in generated documents. */
#pragma once

#include "common/base/buf.h"

#define JSON_COMPACT_DEPTH_MAX 200

/* Appends the compacted JSON to b, replacing each invalid UTF-8 byte with U+FFFD. Returns false if
 * the input is not exactly one JSON value or is nested too deeply. In that case, discard the
 * output. */
MUST_CHECK bool json_compact(struct str text, struct buf *b);
