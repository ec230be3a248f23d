/* Decodes the HTML entities that can affect JavaScript, CSS or a URL inside an attribute. These are
 * all numeric entities, the named entities for ASCII characters, and &nbsp;. */
#pragma once

#include "common/base/buf.h"

/* Appends `s` with its entities decoded. Returns false if `s` contains an unknown named entity,
 * which is copied unchanged. */
MUST_CHECK bool html_unescape(struct buf *b, struct str s);
