/* Decides which incident an alert belongs to. */
#pragma once

#include "common/core/model/labels.h"

struct arena;
struct global;
struct incident;
struct report;
struct rule;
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
/* Returns the title of the incident that an alert with these labels opens. */
struct str title_of_labels(struct labels labels, struct arena *a);
/* Returns the title that an incident has once the report has joined it. */
struct str title_with(struct str title, const struct report *report, struct arena *a);

/* Returns the report's dedup key under the current configuration, allocated in the arena. */
struct str incident_key_of(const struct global *g, const struct report *report, struct arena *a);

/* Returns the label values that distinguish the incident from others with the same title, such as
 * "db" for the label service="db". Returns "" if there are none. */
struct str incident_detail(const struct incident *i, struct arena *a);
/* Does the same for an incident of this rule, team and title that has an alert with these labels.
 */
struct str detail_of_labels(const struct rule *rule, struct str team, struct str title,
                            struct labels labels, struct arena *a);
/* Returns the title and the detail, as people see them. */
struct str incident_full_title(const struct incident *i, struct arena *a);
