/* Translates Unicode class names that Go's regexp package accepts in \p{...} but RE2 does not.
 * These are long category names such as Letter, names with different capitalization, and a few
 * extra classes. */
#pragma once

#include "common/base/buf.h"

/* Appends RE2's spelling of the class. `name` is the text between the braces, `negated` is true for
 * \P, and `in_class` is true inside [...]. A name that has no other spelling is kept, so RE2
 * accepts or rejects it. */
void regex_class_add(struct buf *b, struct str name, bool negated, bool in_class);
