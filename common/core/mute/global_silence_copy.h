/* Converts a global silence into ordinary silences for the edges of one site. Each matcher set of
 * the global silence becomes a separate silence. */
#pragma once

#include "common/core/model/matcher.h"

/* Derives the UUID of an edge's copy from the global silence's ID and the matcher set, so that all
 * edges use the same ID. */
void silence_copy_id(struct str silence, const struct matchers *set, char ret[37]);
/* Derives the UUID of the second copy (see silence_matchers_for_exported) from that of the first.
 */
void silence_exported_copy_id(struct str copy, char ret[37]);
/* Returns whether the ID belongs to a copy of a global silence. Copies have version 8 UUIDs,
 * whereas other silences have random version 4 UUIDs. */
bool silence_is_copy_id(struct str id);

/* Adapts a matcher set for the edges of `site`, where alerts have no `site` label. Matchers on
 * `site` are evaluated here and removed, and *ret_any is set to false if one of them does not
 * match. If all remaining matchers accept an empty value, alertname=~".+" is added so that
 * Alertmanager accepts the set.
 *
 * The caller must clear *ret. Returns -EINVAL if a regex does not compile. */
MUST_CHECK int silence_matchers_for_site(const struct matchers *set, struct str site,
                                         struct arena *a, struct matchers *ret, bool *ret_any,
                                         struct err *err);
/* Translates the matchers on `exported_site`, which the global tier adds to an alert whose own
 * `site` label names another site. `here` is the result of silence_matchers_for_site, and is
 * restricted so that it matches no alert wrongly. *ret_second gets a second set for the alerts that
 * get the label, or stays empty if one set is enough. The caller must clear it. */
MUST_CHECK int silence_matchers_for_exported(struct matchers *here, struct str site,
                                             struct arena *a, struct matchers *ret_second,
                                             struct err *err);
