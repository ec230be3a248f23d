/* Room in full tables, of streams and of members. An edge whose store is new at each start leaves a
 * stream behind each time, with the alerts that fired then: nobody is refused for those.
 *
 * The stream that has been silent the longest goes. What it alone holds open goes over to another
 * stream of the site, to a later life of the same node if there is one, and stays as stale there:
 * that there is no room is no end of an alert. */
#pragma once

#include "common/base/base.h"

struct global;
struct identity;
struct out;
struct site;

/* False: every stream is in use, or the last one of a site whose alerts fire. */
bool stream_make_room(struct global *g, const struct identity *newcomer, struct out *out);
/* The oldest stream of a node that has come back with a new store, and has told what fires. */
void streams_drop_former(struct global *g, struct out *out);
/* All of the site: what fires there ends. */
void streams_forget_all(struct global *g, struct site *site, struct out *out);
