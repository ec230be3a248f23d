/* State shared by inhibit_send.c and inhibit_receive.c, which replicate inhibition sources between
 * the edges of a cluster.
 *
 * A source that only one edge has received must inhibit its targets on all edges. Each edge
 * therefore tells its peers which of its firing alerts are sources under its own rules. It sends a
 * diff after each change, and an empty diff one second later and then every ten seconds. Each diff
 * includes a digest of the sender's full set. A peer requests the full set over TCP if its copy
 * does not match the digest, or if the sender has just joined. Diffs are accepted only from a
 * process that has answered such a request, so that delayed messages from a dead process do no
 * harm.
 *
 * Wrong inhibition would cause a missed page. A peer's sources therefore expire SOURCES_LEASE_MS
 * after they last matched its digest, measured on the local clock, or as soon as the peer leaves
 * the cluster. Only the labels are trusted, and the local rules decide what they inhibit. A message
 * that arrives out of order can remove a source, but cannot add one. */
#pragma once

#include "common/base/map.h"
#include "edge/core/node/node.h"

#define SOURCES_LEASE_MS (90 * MS_PER_S)
#define SOURCES_RENEW_MS (10 * MS_PER_S) /* interval between empty diffs, which renew the lease */
/* An empty diff follows each change after this time, so that peers detect a lost packet. */
#define SOURCES_CONFIRM_MS MS_PER_S
#define SOURCES_PACE_MS 200         /* minimum interval between diffs with changes */
#define SOURCES_REQUEST_MS MS_PER_S /* minimum interval between requests to one peer */
#define SOURCES_ANSWER_MS 500       /* minimum interval between responses to one peer */
/* Delay before the next request to a peer whose sources did not fit. */
#define SOURCES_REJECT_MS (60 * MS_PER_S)
#define SOURCES_HELD_BYTES_MAX MIB(64) /* memory limit for the sources of all peers together */

struct sent_source {
    uint64_t fp;
    size_t bytes;
    bool fresh; /* the source has not been included in a diff yet */
    UT_hash_handle hh;
};

struct fps {
    uint64_t *v;
    size_t n, cap;
};

/* A source received from a peer. One allocation holds the struct and its labels. */
struct held_source {
    uint64_t fp;
    /* The value of edge_sources.mark when the source was last received. Used to find the sources
     * that a full set omits. */
    uint64_t mark;
    uint64_t seq; /* sequence number of the last message that listed this source */
    size_t bytes;
    struct labels labels;
    UT_hash_handle hh;
};

/* A peer with which this edge exchanges inhibition sources. */
struct source_origin {
    char *name;
    uint64_t id; /* the peer's origin ID in the inhibition state; never reused */
    struct held_source *held;
    uint64_t digest;
    bool known; /* a full set has been received from the process `boot` */
    /* If `known` is set, the peer's process ID and the sequence number of its last message. */
    uint64_t boot, seq;
    /* The newest diff from a process whose full set has not arrived yet. */
    uint64_t pending_boot, pending_seq;
    int64_t until_ms;          /* when the lease on the peer's sources expires */
    uint64_t question;         /* ID of the outstanding request to the peer, or 0 */
    int64_t ask_ms, answer_ms; /* earliest times for the next request and the next response */
    UT_hash_handle hh;
};

enum sources_dropped { SOURCES_GONE, SOURCES_LEASE, SOURCES_DROPPED };

struct edge_sources {
    uint64_t boot, seq;
    struct sent_source *sent;
    size_t sent_bytes;
    uint64_t sent_digest;
    struct fps begun, ended; /* local sources added and removed since the last diff */
    bool full;               /* a local source is not shared because a limit was reached */
    /* Earliest time for the next diff with changes, and when the next periodic diff is due. */
    int64_t next_diff_ms, renew_ms;
    /* Until this time, peers may still hold sources from this edge, so diffs continue even without
     * inhibition rules. */
    int64_t quiet_ms;
    struct buf buf; /* scratch buffer */

    struct source_origin *origins; /* hash table of peers, by name */
    uint64_t last_id, questions, mark;
    size_t held_bytes, held_n;
    size_t held_bytes_max;
    int64_t lease_ms; /* no lease of a peer expires before this time */
    struct {
        uint64_t begun_out, ended_out, begun_in, ended_in;
        uint64_t unsent; /* local sources not shared because of a limit */
        uint64_t unsent_logged;
        uint64_t rejected; /* sources of peers rejected because of a limit */
        uint64_t dropped[SOURCES_DROPPED];
        uint64_t full_sets_out, full_sets_in, ignored;
    } count;
};

/* Returns whether any inhibition rules are configured. Without rules, no sources are sent,
 * requested or kept. */
static inline bool edge_has_inhibit_rules(const struct edge *e)
{
    return edge_config(e) != NULL && edge_config(e)->am->inhibit_rules_n > 0;
}
