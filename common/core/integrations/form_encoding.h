/* Encodes form bodies and URL queries as application/x-www-form-urlencoded, with the same escaping
 * as Go's url.Values. */
#pragma once

#include "common/base/buf.h"

/* Appends name=value to `b`, preceded by "&" unless `b` is empty. The pairs are not sorted. */
void query_add(struct buf *b, const char *name, struct str value);
