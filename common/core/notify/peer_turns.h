/* Decides which peer of a cluster notifies a group, and when. The module owns this node's view of
 * the peers and their recent announcements.
 *
 * The owner of a group is the live tocsin peer with the highest rendezvous hash for it, and the
 * other tocsin peers follow in order of their hashes. A peer announces when it starts an attempt
 * and when the attempt fails. Its notification log entries show that it succeeded. The next peer
 * therefore does not have to wait for the longest time that an owner could need. Its turn comes as
 * soon as all peers ahead of it have been suspected for a short time, are dead, have left or have
 * failed. It waits one peer timeout for each peer ahead that has announced nothing, and twice the
 * peer timeout for a peer that is known to be sending.
 *
 * Alertmanager peers do not use this protocol. Each of them waits one peer timeout for every live
 * peer whose name sorts before its own. The tocsin peers therefore share the positions of their
 * names in that order. The owner uses the first of these positions, and if the owner is silent, the
 * next tocsin peer uses the second. This is independent of which peer owns a group, and the owner
 * is not affected if an Alertmanager joins or leaves behind the first tocsin peer. If an
 * Alertmanager ahead leaves, it may just have sent the notification, so its log entry is given time
 * to arrive. Alertmanagers that are already waiting for it keep waiting, and so do tocsin peers.
 *
 * Peers flush at different times, and they join and leave, so the turns of several peers can come
 * at the same time. A peer that is about to start because others are silent therefore announces
 * this shortly beforehand. If two peers announce at the same time, the one that is ahead starts.
 *
 * After a failure, a peer gives the others time to start before it retries, however long its
 * attempt took. Otherwise they would wait forever for a peer that is always sending and never
 * succeeds. If several peers have failed, the one with the oldest failure goes first.
 *
 * Every wait is finite, so a missing peer never suppresses a notification. If a notification may be
 * a duplicate, the sender is given the cause for its metrics. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct turns;

#define TURNS_HOLD_MS (2 * MS_PER_S) /* time that a suspected peer gets to refute the suspicion */
#define TURNS_SPREAD_MS MS_PER_S     /* time for a peer's message to reach all other peers */
#define TURNS_STAGGER_MS 250         /* offset between peers that wait for the same event */
/* limit on stored announcements; the oldest is evicted first */
#define TURNS_ANNOUNCEMENTS_MAX 65536
#define TURNS_LOST_MAX 64 /* limit on remembered dead peers */
#define TURNS_LOST_MS (6 * MS_PER_H)

/* The reason why a notification may be a duplicate. Most values describe a peer whose turn came
 * before this node's. */
enum turn_cause {
    TURN_OURS,              /* no other peer was supposed to send it */
    TURN_RESUMED,           /* this node may have sent it before a crash */
    TURN_SILENT,            /* the peer announced nothing within its timeout */
    TURN_SLOW,              /* the peer started, but did not finish within twice the timeout */
    TURN_FAILED,            /* the peer announced that its attempt failed */
    TURN_SUSPECTED,         /* the peer is suspected to be dead */
    TURN_SUSPECTED_SENDING, /* the peer is suspected to be dead and had started sending */
    TURN_DEAD,              /* the peer is dead or behind a network partition */
    TURN_DEAD_SENDING,
    TURN_CAUSES
};
const char *turn_cause_text(enum turn_cause cause); /* Returns the cause as a metric label value. */

struct turn {
    int64_t at_mono_ms;       /* when this node's turn comes, based on current information */
    int64_t announce_mono_ms; /* when to announce the start in advance; TIME_NEVER if not needed */
    enum turn_cause cause;    /* valid once the turn has come */
    /* When to ask the Alertmanagers ahead of this node what they have sent, because their gossip
     * may not have arrived. TIME_NEVER if there is no need to ask. */
    int64_t ask_mono_ms;
};

struct turn_query {
    uint64_t group;
    int64_t due_mono_ms;
    int64_t announced_mono_ms; /* when this node last announced its start in advance; 0 if never */
    int64_t asked_mono_ms;     /* when this node asked the Alertmanagers; 0 if never */
};

struct turn_peer {
    struct str name;
    uint64_t address; /* opaque value that is equal for equal network addresses */
    bool self;
    bool is_tocsin; /* the peer runs tocsin, not Alertmanager */
    enum { TURN_PEER_ALIVE, TURN_PEER_SUSPECT, TURN_PEER_DEAD, TURN_PEER_LEFT } state;
    int64_t since_mono_ms; /* when the peer entered this state */
};

/* The types of announcement. TURN_ALERT_RESOLVED reports that an alert of a group resolved before
 * the peer had to send it. The other types report the state of a peer's attempt to notify a group.
 */
enum turn_event { TURN_BEGUN, TURN_HAS_FAILED, TURN_DONE, TURN_ALERT_RESOLVED, TURN_EVENTS };

struct turns *turns_new(int64_t peer_timeout_ms);
void turns_free(struct turns *t);

/* Returns the ID of a group and receiver. It is the same on all peers because equal routes produce
 * equal group keys. */
uint64_t turns_group(struct str group_key, struct str receiver);

/* Returns the peer's rendezvous hash for the group. The live tocsin peer with the highest hash goes
 * first. */
uint64_t turns_weight(struct str peer, uint64_t group);

/* Sets the list of all peers that the cluster knows, including dead peers and this node. Call it
 * when a peer changes and at turns_next_ms. Returns true if waiting times may have changed. */
bool turns_peers(struct turns *t, const struct turn_peer *peers, size_t n, struct now now);
int64_t turns_next_ms(const struct turns *t);
/* Returns true if another live tocsin peer would receive announcements. */
bool turns_has_tocsin_peers(const struct turns *t);
/* Returns true if a live Alertmanager is ahead of all tocsin peers. */
bool turns_behind_alertmanager(const struct turns *t);
/* Returns true if the cluster has any live Alertmanager. */
bool turns_has_alertmanager(const struct turns *t);

/* Records an announcement from a peer. `seq` increases with each message of that peer. Returns
 * false and ignores the announcement if it is not newer than the stored one, or if no live tocsin
 * peer has this name. */
bool turns_receive(struct turns *t, struct str peer, uint64_t seq, uint64_t group,
                   enum turn_event event, struct now now);

/* Returns true if another peer has announced after since_mono_ms that the alert is resolved. */
bool turns_peer_saw_resolved(const struct turns *t, uint64_t alert, int64_t since_mono_ms);
/* Returns true if another peer has recently made an announcement about the group. */
bool turns_recently_announced(const struct turns *t, uint64_t group, struct now now);
/* Records that this node's attempt has failed and that the failure has been announced. */
void turns_failed(struct turns *t, uint64_t group, struct now now);
/* Forgets this node's last failure for the group, because its cause has been fixed. */
void turns_clear_failure(struct turns *t, uint64_t group);
/* Returns the earliest time at which this node may retry after a failure, or 0 if it may retry at
 * any time. */
int64_t turns_retry_at_ms(struct turns *t, uint64_t group);

/* Returns when this node may notify a group that was due at query->due_mono_ms. */
struct turn turns_of(struct turns *t, const struct turn_query *query, struct now now);
/* Returns how long other peers wait after this node has announced that it has started. */
int64_t turns_claim_ms(const struct turns *t);
/* Returns true if another live peer is known to be notifying the group at the moment. */
bool turns_busy(struct turns *t, uint64_t group, struct now now);
