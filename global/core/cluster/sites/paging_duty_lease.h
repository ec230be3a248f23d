/* Tracks the paging duty that this node holds. See "Paging duty" in docs/formats/federation.md.
 *
 * An edge grants duty by echoing this node's token. The term ends at token.mono_ms + DUTY_LEASE_MS
 * on this node's clock, regardless of when the echo arrived. Duty is tracked per stream, and the
 * node has duty for a site or an edge group if any of its streams grants it. Duty is never stored,
 * so the node holds none after a restart. It also holds none after ENGINE_STOP. */
#pragma once

#include "common/base/str.h"
#include "common/core/escalation/lease_times.h"

/* A page is started only if more than this much of a full or a short lease is left. */
#define PAGE_TERM_MS 8000
#define PAGE_SHORT_TERM_MS 1000
#define PEER_ALIVE_MS (25 * MS_PER_S)

struct global;
struct out;
struct site;
struct stream;

/* Returns the monotonic time at which this node's duty for the site ends. The result is 0 or in the
 * past if the node has no duty. */
int64_t duty_until(const struct global *g, const struct site *site);
/* Like duty_until, but only for the stream's edge group. */
int64_t duty_until_for_group(const struct global *g, const struct stream *of);
/* Returns whether enough of the lease for the stream's edge group is left to start a page. */
bool duty_allows_send(const struct global *g, const struct stream *of);
/* Returns whether this edge and all other live edges of its group support short leases. */
bool duty_offers_short_lease(const struct stream *asking);
bool duty_for_stream(const struct global *g, const struct stream *s);
/* Returns whether this node can confirm to the edge that it has no duty for the edge's site, and
 * cannot get it from an echo that the same edge sent before its database was replaced. */
bool duty_is_vacant(const struct global *g, const struct stream *asking);

/* Records the holder and the granting edge that the stream's edge has reported. */
void duty_note_holder(const struct global *g, struct stream *s, struct str holder,
                      struct str granter);
/* Returns whether the stream has named a duty holder within the last lease period. Older reports
 * are no longer valid. */
bool duty_reported_lately(const struct global *g, const struct stream *s);
/* Returns the node that may hold an unexpired term from this edge, or "" if none is known. This is
 * the holder that the edge reports, or the one that it reported before it restarted. */
struct str duty_possible_holder(const struct global *g, const struct stream *s);
/* Returns the node that holds the site's duty, or "" if it is unknown. If this node does not hold
 * the duty, the result comes from the first stream, ordered by edge name, that has recently
 * reported another node as the holder. */
struct str duty_holder(const struct global *g, const struct site *site);

/* Returns the edge that grants the site's duty according to the site's streams, or "" if it is
 * unknown. */
struct str duty_granter(const struct site *site);
/* Returns whether the edge has reported within the last lease period that it considers this node
 * the holder. Such an edge either grants the duty itself or will do so if the granting edge
 * fails. */
bool duty_recognized_by_edge(const struct global *g, const struct stream *s);
/* Returns whether this node's lease has expired although an edge last named it as the holder. The
 * site may have moved its duty without being able to inform this node. */
bool duty_has_lapsed(const struct global *g, const struct site *site);
/* Returns whether the stream last reported that another edge of its site grants the duty. */
bool duty_granted_by_other_edge(const struct stream *s);

/* Returns whether another node may have paging duty for any edge group. That includes a group whose
 * lease has just expired here. */
bool duty_is_shared(const struct global *g);
/* Returns when the named global node last responded to any edge, or -1 if that is unknown. */
int64_t peer_heard_mono(const struct global *g, struct str name);
/* Returns whether the named global node has responded to any edge within PEER_ALIVE_MS. */
bool peer_heard_lately(const struct global *g, struct str name);

/* Processes the token echoed in a heartbeat. Returns false if the token belongs to another node or
 * another boot, is dated in the future or has already expired, or if this node is stopping. */
bool duty_grant(struct global *g, struct stream *s, struct str node, struct str boot,
                int64_t token_mono_ms, struct out *out);
/* Like duty_grant, but for a short lease. A longer lease that is still running is not shortened. */
bool duty_grant_short(struct global *g, struct stream *s, struct str boot, int64_t token_mono_ms,
                      struct out *out);
/* Gives up the lease that the stream has granted. Returns false, and keeps it, if another edge of
 * the group also grants one. */
bool duty_yield(struct global *g, struct stream *s, struct out *out);
/* Keeps the stream live and its term running without heartbeats. Only a dry run uses this. */
void duty_make_permanent(struct global *g, struct stream *s);
void duty_release(struct global *g, struct out *out); /* Gives up all duty, on ENGINE_STOP. */
void duty_tick(struct global *g, struct out *out);    /* Ends the terms that have expired. */
/* Returns the number of streams that currently grant duty to this node. */
size_t duty_count(const struct global *g);
