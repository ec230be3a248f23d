/* Decides which incident an alert belongs to. */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct incident;
struct report;
struct team;

/* The properties that an alert determines for its incident. */
struct subject {
    /* Dedup key. It is a hash of the owning team, the rule and the values of the rule's `by`
     * labels. It also includes the site with `mode: per-site`, and the site and fingerprint with
     * `dedup: false`. */
    struct str key;
    const struct team *team;
    struct str rule, title;
};

/* Returns the subject of the incident that the report belongs to. The strings are allocated in the
 * arena or borrowed from the alert and the configuration. */
struct subject subject_of(const struct global *g, const struct report *report, struct arena *a);
/* Returns the title that an incident has once the report has joined it. */
struct str title_with(struct str title, const struct report *report, struct arena *a);

/* Returns the report's dedup key under the current configuration, allocated in the arena. */
struct str incident_key_of(const struct global *g, const struct report *report, struct arena *a);

/* Returns the label values that distinguish the incident from others with the same title, such as
 * "db" for the label service="db". Returns "" if there are none. */
struct str incident_detail(const struct incident *i, struct arena *a);
/* Returns the title and the detail, as people see them. */
struct str incident_full_title(const struct incident *i, struct arena *a);
