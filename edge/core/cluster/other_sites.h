/* Remembers the other sites that have edges in this cluster. Such a cluster shares its silences, so
 * one site's silence can mute another site. */
#pragma once

#include "common/base/arena.h"
#include "common/base/str.h"
#include "common/core/model/cert_identity.h"

#define OTHER_SITES_MAX 8 /* Further sites are not named. */

struct edge;

struct other_sites {
    struct other_site {
        char name[IDENTITY_NAME_MAX + 1];
        int64_t until_mono_ms;
    } v[OTHER_SITES_MAX];
};

/* Returns this edge's site, or "" if it has none. */
struct str other_sites_own(const struct edge *e);
/* Records the site that a peer's message names. Returns whether both edges have a site, and the
 * sites differ. */
bool other_sites_note(struct edge *e, struct str site);
/* Returns the sorted names, such as "ams1, lon1", or "" if there are none. */
struct str other_sites_text(const struct edge *e, struct arena *a);
/* Returns when the next site will be forgotten, or TIME_NEVER if there is none. */
int64_t other_sites_next_ms(const struct edge *e);
