/* Puts untrusted text into Markdown. */
#pragma once

#include "common/base/buf.h"

/* Appends the text as a code span, with spaces in place of line breaks and other control
 * characters. */
void markdown_add_code_span(struct buf *b, struct str text, bool in_table);
