/* Replaces known secrets in a text with "<secret>". */
#pragma once

#include "common/base/arena.h"

struct redactor { /* initialize it with only the arena set; everything is allocated there */
    struct arena *arena;
    struct str *v;
    size_t n, cap;
};

/* Adds a secret, including the forms that it takes in JSON, in HTML and in a URL. Secrets of fewer
 * than four bytes are ignored, because they would match ordinary text. */
void redactor_add(struct redactor *r, struct str secret);
/* Adds the parts of a secret URL or template that a server might quote by themselves: the path, the
 * query, and each segment or value that could be a token. Template actions are skipped. */
void redactor_add_parts(struct redactor *r, struct str text);

/* Also replaces a secret that is cut off by the end of the text. The result is allocated in a. */
struct str redactor_apply(const struct redactor *r, struct str text, struct arena *a);
