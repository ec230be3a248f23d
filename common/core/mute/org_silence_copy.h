/* A silence of the organisation at the edges of a site: each of its matcher sets is an ordinary
 * silence there. Pure. */
#pragma once

#include "common/core/model/matcher.h"

#define SILENCE_SITE_LABEL "site"

/* The id of that ordinary silence, the same on all edges: a UUID made of both. */
void silence_plain_id(struct str silence, const struct matchers *set, char ret[37]);
/* Whether the id has that form. Other silences have random ids, which are version 4 UUIDs. */
bool silence_is_plain_id(struct str id);

/* The set for alerts of the site, which have no such label at its edges: what is said of `site`
 * holds and is left out, or false. There is always a matcher left that Alertmanager takes. The
 * regular expressions of *ret are the caller's to clear. -EINVAL for one that does not compile. */
MUST_CHECK int silence_plain_at(const struct matchers *set, struct str site, struct arena *a,
                                struct matchers *ret, bool *ret_any, struct err *err);
