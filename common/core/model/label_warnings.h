/* Names of labels that are valid and that hardly any alert has: several names in one text, quotes,
 * white space, characters that look like others. */
#pragma once

#include "common/base/buf.h"

bool label_name_is_odd(struct str name);
/* Appends the names that were meant, with commas between them. False, and nothing: it is not clear.
 */
bool label_name_add_meant(struct buf *b, struct str name);
