/* Replaces known secrets in a string with "<secret>". All of a redactor's memory is allocated in
 * its arena. */
#pragma once

#include "common/base/arena.h"

struct redactor { /* To initialize a redactor, set `arena` and zero the rest. */
    struct arena *arena;
    struct str *v;
    size_t n, cap;
};

/* Adds a secret, together with its JSON-, HTML- and URL-encoded forms. Secrets shorter than four
 * bytes are ignored, because they would match ordinary text. */
void redactor_add(struct redactor *r, struct str secret);
/* Adds the parts of a secret URL or template that a server might quote separately: the path, the
 * query, and each segment or value that could be a token. Template actions are skipped. */
void redactor_add_parts(struct redactor *r, struct str text);

/* Returns a copy of `text`, allocated in a, with all secrets replaced. A secret that is truncated
 * by the end of the text is also replaced if at least 8 bytes of it remain. */
struct str redactor_apply(const struct redactor *r, struct str text, struct arena *a);
