/* Converts a global silence into ordinary silences for the edges of one site. Each matcher set of
 * the global silence becomes a separate silence. */
#pragma once

#include "common/core/model/hub_sites.h"
#include "common/core/model/matcher.h"

/* Derives the UUID of an edge's copy from the global silence's ID and the matcher set, so that all
 * edges use the same ID. */
void silence_copy_id(struct str silence, const struct matchers *set, char ret[37]);
/* Derives the UUID of the second copy (see silence_copy_sets) from that of the first. */
void silence_exported_copy_id(struct str copy, char ret[37]);
/* Returns whether the ID belongs to a copy of a global silence. Copies have version 8 UUIDs,
 * whereas other silences have random version 4 UUIDs. */
bool silence_is_copy_id(struct str id);

/* The matcher sets of an edge's copies. An empty set needs no copy. */
struct silence_copy_sets {
    struct matchers first;
    /* For the alerts whose own `site` label the global tier keeps as `exported_site`. */
    struct matchers second;
};

/* Translates a matcher set for the edges of `site`, which see the labels as they were sent. The
 * result never matches an alert that the global silence does not match. If all of a set's matchers
 * accept an empty value, alertname=~".+" is added so that Alertmanager accepts the set.
 *
 * The caller must clear both sets. Returns -EINVAL if a regex does not compile. */
MUST_CHECK int silence_copy_translate(const struct matchers *set, struct str site,
                                      const struct hub_sites *hub, struct arena *a,
                                      struct silence_copy_sets *ret, struct err *err);
