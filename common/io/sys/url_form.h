/* application/x-www-form-urlencoded, as Go writes and reads it: sorted by name, a blank as '+'. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"

#define FORM_PAIRS_MAX 100

struct form { /* everything lies in the arena; texts are lent */
    struct arena *arena;
    struct {
        struct str name, value;
    } v[FORM_PAIRS_MAX];
    size_t n;
    bool overflow; /* a pair beyond the bound was left out */
};

void form_init(struct form *f, struct arena *a);
void form_set(struct form *f, struct str name, struct str value); /* replaces */
bool form_has(const struct form *f, struct str name);
struct str form_text(struct form *f);

struct str form_escape(struct str s, struct arena *a);
/* The first value of the name in a form's text, "" when absent or misshapen. */
struct str form_find(struct str text, struct str name, struct arena *a);
