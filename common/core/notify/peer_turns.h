/* Whose turn it is to notify a group, among the peers of a cluster.
 *
 * A group's owner is the live peer of ours with the greatest rendezvous hash for it; the others
 * stand behind it in the order of theirs. Whoever begins an attempt announces that, and that it has
 * failed; that it has succeeded is said by its entries in the notification log. So the next one
 * need not wait for as long as an owner could take: its turn comes when those before it are
 * suspected (for a moment), dead, gone, or have failed, and only when nothing at all is heard of
 * them after the peer timeout for each. While somebody is known to be at it, others wait for twice
 * that.
 *
 * Alertmanagers in the cluster know nothing of this: each waits the peer timeout for every live
 * peer whose name comes before its own. So ours share the places that their names have in that
 * order: the owner takes the first of them, the next one, when that is silent, the second. It is
 * the same whoever owns a group, and an Alertmanager that comes or goes behind the first of ours
 * changes nothing for the owner. One that goes before it may just have sent: that is waited for.
 * Those behind it go on waiting for it once they have begun to, and so do ours.
 *
 * Peers' flushes are out of step, and peers come and go: the time of several may come at once. So
 * whoever is about to begin because others are silent announces that a moment before. Of two who do
 * so at once the one that stands before the other begins.
 *
 * Whoever has failed leaves the others the time to begin before it tries again, however long its
 * attempt took: else they would wait for ever for one that always is at it and never gets through.
 * Of several who have failed the one whose failure is the oldest comes first.
 *
 * Absence never suppresses a notification: every wait ends. Whoever sends what somebody else may
 * have sent learns why, for the count. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct turns;

#define TURNS_HOLD_MS (2 * MS_PER_S) /* that a suspect has time to refute */
#define TURNS_SPREAD_MS MS_PER_S     /* until what a peer has sent is known to all */
#define TURNS_STAGGER_MS 250         /* between those who all waited for that */
#define TURNS_HEARD_MAX 65536        /* announcements remembered; the oldest one goes first */
#define TURNS_LOST_MAX 64            /* dead peers remembered */
#define TURNS_LOST_MS (6 * MS_PER_H)

/* Why a notification may be a second one: what is known of a peer that stood before us. */
enum turn_cause {
    TURN_OURS,              /* nobody else was to send it */
    TURN_RESUMED,           /* the same, but we may have sent it before a crash */
    TURN_SILENT,            /* nothing was heard of it in its time */
    TURN_SLOW,              /* it had begun, and did not end in twice that */
    TURN_FAILED,            /* it said that its attempt had failed */
    TURN_SUSPECTED,         /* it is suspected to be dead */
    TURN_SUSPECTED_SENDING, /* the same, and it had begun */
    TURN_DEAD,              /* it is dead, or cut off */
    TURN_DEAD_SENDING,
    TURN_CAUSES
};
const char *turn_cause_text(enum turn_cause cause); /* a label's value */

struct turn {
    int64_t at_mono_ms;    /* when it is ours, as far as is known */
    int64_t say_mono_ms;   /* when we have to announce that we will begin; TIME_NEVER: need not */
    enum turn_cause cause; /* once it is ours */
    /* When Alertmanagers before us have to be asked what they have sent, for it may have missed us;
     * TIME_NEVER: they need not. */
    int64_t ask_mono_ms;
};

struct turn_asked {
    uint64_t group;
    int64_t due_mono_ms;
    int64_t said_mono_ms;  /* when we last announced that we will begin; 0: never */
    int64_t asked_mono_ms; /* when we have asked Alertmanagers; 0: never */
};

struct turn_peer {
    struct str name;
    uint64_t address; /* equal for equal ones */
    bool self;
    bool ours; /* runs tocsin */
    enum { TURN_PEER_ALIVE, TURN_PEER_SUSPECT, TURN_PEER_DEAD, TURN_PEER_LEFT } state;
    int64_t since_mono_ms; /* of the state */
};

/* An announcement: some peer's attempt to notify a group; or, of an alert of a group, that it has
 * ended before that peer was to send it. */
enum turn_event { TURN_BEGUN, TURN_HAS_FAILED, TURN_DONE, TURN_OVER, TURN_EVENTS };

struct turns *turns_new(int64_t peer_timeout_ms);
void turns_free(struct turns *t);

/* A group of a receiver, as all peers call it: equal routes give equal keys. */
uint64_t turns_group(struct str group_key, struct str receiver);

/* The live peer of ours with the greatest one comes first. */
uint64_t turns_weight(struct str peer, uint64_t group);

/* Who is there: all peers that the cluster knows, dead ones and ourselves included. To be called
 * when one has changed, and at turns_next_ms. True: waits may have become shorter or longer. */
bool turns_peers(struct turns *t, const struct turn_peer *peers, size_t n, struct now now);
int64_t turns_next_ms(const struct turns *t);
bool turns_announced(const struct turns *t); /* whether anybody would listen */
bool turns_behind(const struct turns *t);    /* whether Alertmanagers stand before all of ours */
bool turns_shared(const struct turns *t);    /* whether any of them is there at all */

/* seq: rises with each message of that peer; what is older than what is known is ignored. False:
 * that, or no live peer of ours has that name. */
bool turns_heard(struct turns *t, struct str peer, uint64_t seq, uint64_t group,
                 enum turn_event event, struct now now);

/* Whether another peer has said since then that the alert is over. */
bool turns_heard_over(const struct turns *t, uint64_t alert, int64_t since_mono_ms);
/* Whether another peer has just said something of its attempts. */
bool turns_spoken_of(const struct turns *t, uint64_t group, struct now now);
/* An attempt of ours has failed, and the others know it. */
void turns_failed(struct turns *t, uint64_t group, struct now now);
/* What it failed by is mended: it counts no more. */
void turns_mended(struct turns *t, uint64_t group);
/* Before that we do not try again; 0: whenever we like. */
int64_t turns_again_ms(struct turns *t, uint64_t group);

/* When we may notify a group that was due then. */
struct turn turns_of(struct turns *t, const struct turn_asked *asked, struct now now);
/* So long the others take our word that we have begun. */
int64_t turns_claim_ms(const struct turns *t);
/* Whether another live peer is known to be sending it at this moment. */
bool turns_busy(struct turns *t, uint64_t group, struct now now);
