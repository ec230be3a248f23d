/* Evicts streams when the table of streams or reports is full. An edge that gets a new database at
 * every start leaves behind one stream each time, with the alerts that were firing then. Eviction
 * ensures that such leftovers do not cause requests to be rejected.
 *
 * The stream that has been silent the longest is evicted first. Alerts that only this stream holds
 * open move to another stream of the site, preferably a newer stream of the same node, and remain
 * stale there. A lack of space therefore never resolves an alert. */
#pragma once

#include "common/base/base.h"

struct global;
struct identity;
struct out;
struct site;
struct stream;

/* Evicts a stream if that is necessary to admit a new one. Returns false if the stream table is
 * full, or the site has STREAMS_LIVE_PER_SITE_MAX streams, and no stream can be evicted. A stream
 * is not evicted if it is in use or is the last stream of a site with firing alerts. */
bool stream_make_room(struct global *g, const struct identity *newcomer, struct out *out);
/* Evicts the longest-silent stream that still has reports and whose node has come back with a new
 * database and is settled. */
void streams_evict_superseded(struct global *g, struct out *out);
/* Deletes all streams of the site, which resolves the site's firing alerts. */
void streams_delete_all(struct global *g, struct site *site, struct out *out);
/* Deletes the stream. Alerts that only this stream holds open move to another stream of its site.
 */
void stream_retire(struct global *g, struct stream *s, struct out *out);
