/* Encodes and decodes application/x-www-form-urlencoded data in the same way as Go. Pairs are
 * sorted by name, and a space is encoded as '+'. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"

#define FORM_PAIRS_MAX 100

struct form { /* Results are allocated in `arena`. Names and values are borrowed. */
    struct arena *arena;
    struct {
        struct str name, value;
    } v[FORM_PAIRS_MAX];
    size_t n;
    bool overflow; /* True if a pair was dropped because of FORM_PAIRS_MAX. */
};

void form_init(struct form *f, struct arena *a);
void form_set(struct form *f, struct str name, struct str value); /* Replaces any existing value. */
bool form_has(const struct form *f, struct str name);
struct str form_text(struct form *f);

struct str form_escape(struct str s, struct arena *a);
/* Returns the first value for `name` in an encoded form, or "" if it is missing or malformed. */
struct str form_find(struct str text, struct str name, struct arena *a);
