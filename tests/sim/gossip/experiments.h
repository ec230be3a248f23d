/* The experiments of the gossip simulator. Each experiment runs the range of seeds given in a
 * struct runs, and adds its measurements to a result. */
#pragma once

#include "tests/sim/gossip/figures.h"
#include "tests/sim/gossip/gossip_sim.h"

struct runs {
    size_t nodes;
    uint64_t first, seeds;
    bool verbose;
};
/* Prints a progress line to stderr, unless progress output is disabled. */
void runs_print_progress(const struct runs *r, const char *what, uint64_t done);

/* ---- Failure detection ---- */

/* Results of detect(). Times are in milliseconds since the kill. */
struct detection {
    struct samples suspected; /* Time until the first suspicion. */
    struct samples dead;      /* Time until the first node declares a killed node dead. */
    struct samples all_dead;  /* Time until all survivors know of all failures. */
    struct samples health;    /* Final health score of each survivor, where 0 is healthy. */
    uint64_t false_deaths;    /* Number of times that a live node was declared dead. */
};
/* Kills `kills` nodes at the same time and measures how long detection takes. */
void detect(const struct runs *r, size_t kills, struct detection *ret);
void detection_clear(struct detection *d);

/* ---- False positives ---- */

/* Variants of the protocol, which differ in the Lifeguard features that are disabled. */
enum variant {
    LIFEGUARD, /* All features are enabled. */
    /* A suspicion does not wait for confirmations, so it always has the minimum timeout. */
    NO_CONFIRMATIONS,
    /* There is no health score, and timers are not extended after the process stalls. */
    NO_HEALTH,
    PLAIN_SWIM, /* Both confirmations and health awareness are disabled. */
    VARIANTS
};
const char *variant_name(enum variant v);

/* The packet loss and CPU starvation that are applied to the cluster for `ms` milliseconds. */
struct strain {
    unsigned loss_per_10000;
    size_t starved;              /* Number of starved nodes. */
    enum gossip_sim_starved how; /* Kind of starvation, or GOSSIP_SIM_RUNS for none. */
    /* All starved nodes stall at the same time. Otherwise each node stalls independently. */
    bool together;
    /* Length of a stall and of the time between stalls. Independent stalls use random lengths of up
     * to twice these values. */
    int64_t stall_ms, run_ms;
    int64_t ms;
};

struct accusations {
    uint64_t claims;     /* Number of times that any node considered a healthy node dead. */
    uint64_t at_healthy; /* Number of these claims that were made by a healthy node. */
    /* Number of claims caused by the node's own timer instead of a gossip message. */
    uint64_t declared;
    uint64_t suspected;      /* Number of times that any node suspected a healthy node. */
    uint64_t starved_claims; /* Number of times that any node considered a starved node dead. */
    double node_hours;       /* Total running time of the healthy nodes, for computing rates. */
    double minutes;
};
void accuse(const struct runs *r, const struct strain *s, enum variant v, struct accusations *ret);

/* ---- Traffic ---- */

/* Traffic sent per node and second. */
struct traffic {
    double packets, packet_bytes, conn_bytes;
};
/* Measures gossip traffic. changes_per_s is the rate at which silences are created or edited in the
 * whole cluster. */
void traffic(const struct runs *r, double changes_per_s, int64_t ms, struct traffic *ret);

/* ---- Propagation of silences ---- */

struct spread {
    struct samples all_ms;  /* Time until every node had the silence. */
    uint64_t created;       /* Number of silences created. */
    uint64_t missed;        /* Number of silences that gossip did not deliver to all nodes. */
    struct samples late_ms; /* Time until a full state exchange delivered a missed silence. */
};
void spread_one(const struct runs *r, size_t silences, unsigned loss_per_10000, struct spread *ret);
/* Creates all silences at the same time at one node, and measures how long they take to reach all
 * nodes. */
void spread_many(const struct runs *r, size_t silences, struct spread *ret);
void spread_clear(struct spread *s);

/* ---- Network partition ---- */

struct split {
    int64_t ms;
    int64_t clocks_ms; /* Maximum clock skew, in either direction, for a quarter of the nodes. */
    bool restarts;     /* Two nodes on each side restart with no state. */
};

struct healing {
    struct samples equal_ms; /* Time from the reconnect until all nodes have the same silences. */
    /* Numbers of accepted writes, and of edits and expirations among them. */
    uint64_t writes, edits, ends;
    uint64_t conflicts; /* Number of silences that were changed on both sides. */
    uint64_t silences;  /* Number of silences at the end. */
    /* The remaining members count failures and must be 0. */
    uint64_t unequal; /* Runs in which the nodes never converged. */
    uint64_t lost;    /* Silences that are missing or outdated at some node. */
    /* Silences that are active at some node although their latest version expired them. */
    uint64_t resurrected;
    uint64_t went_back; /* Times that a node replaced a version with an older one. */
};
void heal(const struct runs *r, const struct split *s, struct healing *ret);
void healing_clear(struct healing *h);
