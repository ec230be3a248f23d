/* Detects label names that are valid but probably typos: several names in one string, or a name
 * that contains quotes, whitespace or look-alike Unicode characters. */
#pragma once

#include "common/base/buf.h"

bool label_name_is_suspicious(struct str name);
/* Appends the label names that the author probably intended, separated by commas. Returns false and
 * appends nothing if there is no clear suggestion. */
bool label_name_add_suggestion(struct buf *b, struct str name);
