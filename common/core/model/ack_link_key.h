/* The key in the link of a page: whoever opens it sees that incident, and acknowledges it, without
 * a login. It names the person who was paged, under whose name its bearer acts, and the end of its
 * validity; a signature ties both to the incident. All who have the secret make and check the same
 * keys. docs/formats/global-api.md */
#pragma once

#include "common/base/arena.h"
#include "common/base/now.h"

#define ACT_LINK_HEADER "Tocsin-Key" /* of requests, as URLs end up in logs */
#define ACT_LINK_QUERY "key="  /* before it in engine_request.query, where the daemon puts it */
#define ACT_LINK_FOLDER "/act" /* of an edge: what links lead to, without a login */
#define ACT_LINK_LASTS_MS MS_PER_DAY /* at least; it ends with the hour */
#define ACT_LINK_NAME_MAX 63

/* "" without a secret, or with a name that is too long: then the link has no key. */
struct str act_link_key(struct arena *a, struct str secret, struct str incident, struct str user,
                        struct now now);

enum act_link {
    ACT_LINK_HOLDS,
    ACT_LINK_WRONG, /* not made with this secret, not for this incident, or not whole */
    ACT_LINK_OVER
};

/* ret_user lies in the arena; it is set but for a wrong one. */
enum act_link act_link_check(struct arena *a, struct str secret, struct str incident,
                             struct str key, struct now now, struct str *ret_user);

/* For whoever holds the phone. */
#define ACT_LINK_SAYS_WRONG \
    "this link is not for this incident, or a part of it is missing: open it from the page once " \
    "more, or log in"
#define ACT_LINK_SAYS_WAIT \
    "too many wrong links have been tried from your address: try again in a minute, or log in"
#define ACT_LINK_SAYS_OVER "this link has expired: open that of a newer page, or log in"

/* What is written with an act that was done so. */
struct str act_link_comment(struct arena *a, struct str comment);

/* Whether a key may open this path, which ends in an incident's id or in one of the acts. */
bool act_link_path(struct str path, struct str folder);
