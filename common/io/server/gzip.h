/* Compresses responses for clients that accept gzip. */
#pragma once

#include "common/base/buf.h"

/* Appends the compressed body to `b` and returns true, if the Accept-Encoding header allows gzip
 * and the result is smaller. */
bool gzip_response(struct buf *b, struct str body, struct str accept_encoding);
