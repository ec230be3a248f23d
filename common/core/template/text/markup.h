/* Writes plain text and links in the markup of a service, so that text from alerts and users cannot
 * mention people or hide the target of a link. html_escape.c does the same for HTML. */
#pragma once

#include "common/base/buf.h"

struct markup;

/* Returns NULL if there is no markup with this name. */
const struct markup *markup_find(struct str name);

/* Escapes the text and converts its line breaks. Ordinary URLs in it keep working. */
void markup_add_text(struct buf *b, const struct markup *m, struct str text);
/* Appends a link. The label is not escaped. */
void markup_add_link(struct buf *b, const struct markup *m, struct str label, struct str url);
