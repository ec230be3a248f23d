/* Names and values as forms and queries carry them: application/x-www-form-urlencoded, escaped as
 * Go's url.Values are. */
#pragma once

#include "common/base/buf.h"

/* name=value, behind a "&" unless b is empty. Order is the caller's. */
void query_add(struct buf *b, const char *name, struct str value);
