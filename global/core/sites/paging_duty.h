/* Paging duty as its holder sees it (docs/formats/federation.md, "Paging duty"): an edge grants by
 * echoing our token; we hold until token.mono_ms + DUTY_LEASE_MS on our own clock, whenever the
 * echo came. Duty is per stream; a site's is that of any of its streams. Nothing of it is stored: a
 * new boot holds nothing. After ENGINE_STOP there is none. */
#pragma once

#include "common/base/str.h"

#define DUTY_LEASE_MS (30 * MS_PER_S)
#define PEER_ALIVE_MS (25 * MS_PER_S)

struct global;
struct out;
struct site;
struct stream;

/* When this node's duty for the site ends, in mono_ms of this node; 0 or past: it has none. A send
 * may be started while now + its time-out < duty_until. */
int64_t duty_until(const struct global *g, const struct site *site);
bool duty_for_stream(const struct global *g, const struct stream *s);

/* What a stream said of its holder holds for a lease's time at most. */
bool duty_reported_lately(const struct global *g, const struct stream *s);
/* Whom the edge may have granted a term that lasts: the holder that it names, or has named in its
 * life before. "" when nobody is known. */
struct str duty_granted_by(const struct global *g, const struct stream *s);
/* Who holds the site's duty as its streams report it: the holder of the first stream, in order of
 * node name, that has named one lately. "" when nobody knows. This node counts by its own
 * knowledge. */
struct str duty_holder(const struct global *g, const struct site *site);

/* The edge that grants the site's duty, as its streams report it; "" when nobody knows. */
struct str duty_granter(const struct site *site);
/* Whether the edge takes this node for the holder, as it said within a lease's time: it grants it,
 * or will when the edge that does is gone. */
bool duty_known_to(const struct global *g, const struct stream *s);
/* Whether the stream leaves granting to another edge of its site, as it said last. */
bool duty_left_to_another(const struct stream *s);

/* Whether the site's duty came here from a node that no edge hears now, and that may have paged
 * what was due then before its term ended, without anybody having been notified. known: since when
 * it can have known of that at the latest, if it was notified at all. DUTY_BLIND_MS: by how much
 * the two nodes may differ. */
bool duty_came_blind(const struct global *g, const struct site *site, int64_t due_mono_ms,
                     int64_t known_mono_ms);
#define DUTY_BLIND_MS (10 * MS_PER_S)
/* When some edge was last answered by that global node; -1: not that we know. */
int64_t peer_heard_mono(const struct global *g, struct str name);
/* Returns whether that global node has answered some edge within PEER_ALIVE_MS. */
bool peer_heard_lately(const struct global *g, struct str name);

/* The echo of a heartbeat. Refused (false) when it is not this node's, of another boot, from the
 * future or lapsed already. */
bool duty_grant(struct global *g, struct stream *s, struct str node, struct str boot,
                int64_t token_mono_ms, struct out *out);
void duty_release(struct global *g, struct out *out); /* ENGINE_STOP */
void duty_tick(struct global *g, struct out *out);    /* terms that have lapsed */
size_t duty_count(const struct global *g);            /* streams that grant us now */
