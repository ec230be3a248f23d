/* Tracks this node's contact with streams and sites. A stream that sends nothing is disconnected as
 * soon as it misses a heartbeat or a probe, and silent after silent_after. A site is silent when
 * all of its streams are. The structures are defined in stream_site_tables.h. */
#pragma once

#include "common/base/base.h"

struct global;
struct out;
struct site;
struct stream;

/* Records a request from the stream. Marks the stream and its site as live, and clears the
 * `doubted` flag of the stream's reports. */
void site_heard(struct global *g, struct stream *s, struct out *out);
/* Works like site_heard for a request that a peer received at `mono_ms` (M7). Returns false, and
 * changes nothing, if the request is too old to show that the edge is connected. */
bool site_heard_by_peer(struct global *g, struct stream *s, int64_t mono_ms, struct out *out);
/* Returns the earliest time at which the site may have queued an update that arrives now. This is
 * the start of the outage if the site has recently reconnected, and the current time otherwise. */
int64_t site_backlog_since(const struct global *g, const struct site *site);
/* Starts or restarts the stream's silence timer. */
void sites_watch(struct global *g, struct stream *s);
void sites_watch_all(struct global *g); /* Restarts the silence timer of every live stream. */
/* Initializes the site's state after all rows have been restored. A site that was silent before the
 * restart stays silent. */
void site_start(struct global *g, struct site *site);
/* Clears the silent state of a site that is about to be deleted. */
void site_retire(struct global *g, struct site *site);
/* Marks streams as silent when their timer has expired, and marks sites as silent when they have no
 * live stream left. */
void sites_tick(struct global *g, struct out *out);
/* Returns whether the stream has sent a request within silent_after. After a restart, a stream that
 * was silent stays silent until its next request, and every other stream is live for
 * silent_after. */
bool stream_live(const struct stream *s);
/* Returns whether no stream of the stream's edge group is live. */
bool group_silent(const struct stream *of);
int64_t silent_after_ms(const struct global *g);

/* Returns whether the edge is in contact with this node, or with a peer that relays its updates. */
bool stream_connected(const struct stream *s);
/* Returns whether the edge is in contact with this node itself. */
bool stream_is_direct(const struct stream *s);
/* Returns whether any edge of the site has sent a request within disconnected_after_ms. */
bool site_connected(const struct global *g, const struct site *site);
/* Returns the time without a request after which a stream is disconnected. */
int64_t disconnected_after_ms(const struct global *g);
/* Finds out within a few seconds whether the stream is still connected. */
void stream_probe(struct global *g, struct stream *s);
/* Reviews the reports of a disconnected stream again, at `mono_ms` at the latest. */
void stream_review_by(struct global *g, struct stream *s, int64_t mono_ms);
/* Returns whether the stream's edge has been in contact more recently with another database. */
bool stream_is_replaced(const struct stream *of);
/* Returns whether any edge of the site is disconnected. */
bool site_lacks_edge(const struct site *site);
