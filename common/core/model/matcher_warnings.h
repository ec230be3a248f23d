/* Warns about matchers that are valid but probably do not do what the author intended, such as a
 * regex or glob after "=", or a look-alike Unicode character. */
#pragma once

#include "common/core/model/matcher.h"

/* Appends a description of the matcher's problem and a suggested fix. Returns false if there is no
 * problem. */
bool matcher_add_warning(struct buf *b, const struct matcher *m);
