/* Decides which incident an alert belongs to. */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct member;
struct team;

/* What an incident is about. */
struct subject {
    struct str key; /* H(owning team, rule, values of rule.by), plus the site (per-site) or the
                     * member itself (dedup: false) */
    const struct team *team;
    struct str rule, title;
};

/* The strings are allocated in the arena or borrowed from the alert and the configuration. */
struct subject subject_of(const struct global *g, const struct member *m, struct arena *a);
/* Returns the title that an incident has once the member has joined it. */
struct str title_with(struct str title, const struct member *m, struct arena *a);

/* The dedup key of m by the present configuration; in the arena. */
struct str incident_key_of(const struct global *g, const struct member *m, struct arena *a);
