/* An engine's place in a cluster: gossip and the joining of peers, one step of the engine after the
 * other, and what is said of peers to whoever reads the log. What the peers send each other is the
 * engine's affair: it takes the events in the order in which they come.
 *
 *   cluster_begin, cluster_input, cluster_run, cluster_next_event …, cluster_end
 *
 * All of them but cluster_begin need a cluster: `gossip` is NULL where there is none. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/gossip/discovery.h"

struct metrics;

struct cluster {
    struct gossip *gossip; /* NULL before the start, and without a cluster */
    struct discovery *discovery;
    struct now now;             /* of the step under way */
    struct gossip_output out;   /* the same */
    size_t seen;                /* of its events */
    struct engine_cluster step; /* what else goes out with it */
    bool leaving, left;
    bool settled_logged, join_failed_logged;
    uint64_t only_tcp; /* peers that answered over TCP only, each time */
};

struct cluster_options { /* intervals of 0 are the defaults of gossip.h and discovery.h */
    struct str name, label;
    struct gossip_address at; /* where others reach us */
    struct str web; /* … and our API there: "https:9093/prefix"; "": they are not told */
    size_t peers_n; /* configured ones */
    struct gossip_timing timing;
    int64_t reconnect_interval_ms, reconnect_timeout_ms;
    int64_t settle_timeout_ms; /* ≤ 0: nobody is waited for */
    size_t expected;           /* peers of ours; 0: any number */
    bool had_others;           /* when it last ran: they may find it, though it knows none */
    uint64_t seed;             /* the engine's; gossip gets one of its own from it */
    void (*local_state)(struct buf *b, const struct gossip_peer *peer, void *arg);
    void *arg;
};

/* False, and logged: name or address are none that gossip could have. */
bool cluster_start(struct cluster *m, const struct cluster_options *options, struct now now,
                   struct out *out);
void cluster_clear(struct cluster *m);

void cluster_begin(struct cluster *m, struct now now, struct out *out);
void cluster_input(struct cluster *m, const struct engine_cluster_input *in);
void cluster_run(struct cluster *m); /* what is due */
/* The next event of this step, logged, if it is one about peers. False: there is none left. What is
 * done about one may lead to others. */
bool cluster_next_event(struct cluster *m, struct gossip_event *ret, struct out *out);
bool cluster_has_settled(struct cluster *m); /* true once, when it has */
/* The others are told that we go; what was told before that is told to those who stay. */
void cluster_leave(struct cluster *m);
int64_t cluster_end(struct cluster *m, struct out *out); /* the next wake-up */

/* One part (gossip/parts.h) to every peer of ours that is present: at once, in a packet that may be
 * lost, or over connections when it is too long for one. False: no room, it was not sent. */
bool cluster_send_all(struct cluster *m, struct str key, struct str data);
/* To one of them, over a connection. False: it is not present, or there are too many
 * connections. */
bool cluster_send(struct cluster *m, struct str peer, struct str key, struct str data);

bool cluster_settled(const struct cluster *m); /* true without a cluster */
/* See discovery.h. */
bool cluster_found_nobody(const struct cluster *m);
void cluster_metrics(const struct cluster *m, struct metrics *metrics, struct arena *a);
