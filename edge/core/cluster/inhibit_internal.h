/* Sources of inhibition among the edges of a cluster: what edge_cluster_sources.c (ours, that we
 * send) and edge_cluster_others.c (theirs, that we take) share.
 *
 * A source that only one edge knows has to mute its targets on all of them. So each edge tells the
 * others which of its firing alerts are sources of some rule of its own: a message at each change,
 * one without changes a second later and every ten seconds, each with a digest of all its sources
 * after it. Who finds that it holds something else asks for all of them, over a connection, and so
 * does who meets a peer anew. Nothing is taken of a process that has not answered a question of
 * ours, so that messages of a process that is gone do no harm.
 *
 * Wrong muting would be a missed page. What we hold of a peer counts for SOURCES_LEASE_MS on our
 * own clock since it last agreed with the peer's digest, and no longer than the cluster knows the
 * peer to be there. Only labels are believed: whether an alert is a source, and of what, is for our
 * own rules to say. A message that is late may end a source, but not begin one. */
#pragma once

#include "common/base/map.h"
#include "edge/core/node/node.h"

#define SOURCES_LEASE_MS (90 * MS_PER_S)
#define SOURCES_RENEW_MS (10 * MS_PER_S) /* between messages without changes */
#define SOURCES_CONFIRM_MS MS_PER_S      /* after a change: a packet may have been lost */
#define SOURCES_PACE_MS 200              /* between messages with changes */
#define SOURCES_ASK_MS MS_PER_S          /* between questions to one peer */
#define SOURCES_ANSWER_MS 500            /* between answers to one peer */
#define SOURCES_REFUSE_MS \
    (60 * MS_PER_S)                    /* that a peer whose sources find no room is not asked \
                                        */
#define SOURCES_HELD_BYTES_MAX MIB(64) /* of all other peers' sources, as they are held */

struct sent_source {
    uint64_t fp;
    size_t bytes;
    bool fresh; /* no message of it has gone out */
    UT_hash_handle hh;
};

struct fps {
    uint64_t *v;
    size_t n, cap;
};

struct held_source { /* one block, with its texts */
    uint64_t fp;
    uint64_t mark; /* of the last whole set that had it */
    uint64_t seq;  /* of the last message that said so */
    size_t bytes;
    struct labels labels;
    UT_hash_handle hh;
};

/* A peer that speaks to us, or has asked us. */
struct source_origin {
    char *name;
    uint64_t id; /* in inhibition; never used again */
    struct held_source *held;
    uint64_t digest;
    bool known;                     /* a whole set of this process has been taken */
    uint64_t boot, seq;             /* known: the process, its last message */
    uint64_t heard_boot, heard_seq; /* the last message of a process that is not known */
    int64_t until_ms;               /* the lease of what is held */
    uint64_t question;              /* that is not answered yet; 0: none */
    int64_t ask_ms, answer_ms;      /* not before */
    UT_hash_handle hh;
};

enum sources_dropped { SOURCES_GONE, SOURCES_LEASE, SOURCES_DROPPED };

struct edge_sources {
    uint64_t boot, seq;
    struct sent_source *sent;
    size_t sent_bytes;
    uint64_t sent_digest;
    struct fps begun, ended;  /* since the last message */
    bool full;                /* some source of ours was left out */
    int64_t say_ms, renew_ms; /* not before; when due */
    int64_t quiet_ms;         /* without rules: until then others may hold what we sent */
    struct buf buf;           /* scratch */

    struct source_origin *origins; /* by name */
    uint64_t last_id, questions, mark;
    size_t held_bytes, held_n;
    size_t held_bytes_max;
    int64_t lease_ms; /* the first one ends, or earlier */
    struct {
        uint64_t begun_out, ended_out, begun_in, ended_in;
        uint64_t unsent; /* of ours, for the bounds */
        uint64_t unsent_logged;
        uint64_t refused; /* of others, for the bounds */
        uint64_t dropped[SOURCES_DROPPED];
        uint64_t wholes_out, wholes_in, questions, ignored;
    } count;
};

/* Whether inhibition has rules: without them nothing is sent, asked or held. */
static inline bool edge_sources_matter(const struct edge *e)
{
    return edge_config(e) != NULL && edge_config(e)->am->inhibit_rules_n > 0;
}
