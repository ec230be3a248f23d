/* Reports the sites with which no global node is in contact. The API reports such a site as soon as
 * its edges miss a heartbeat, because they may go on standby long before silent_after. Paging does
 * not depend on this module (see paging/unreachable_sites.h). */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct json_writer;
struct site;
struct stream;

/* Returns whether this node or another live global node is in contact with the edge. */
bool site_contact_has_edge(const struct global *g, const struct stream *s);
bool site_contact_has_any_edge(const struct global *g, const struct site *site);
/* Writes `"unreachable":{"sites":[…],"message":"…","urls":[…]}` if any of the `n` incidents has a
 * firing alert in an edge group that is out of contact. */
void site_contact_put_unreachable(struct json_writer *w, const struct global *g,
                                  const struct incident *const *incidents, size_t n);
