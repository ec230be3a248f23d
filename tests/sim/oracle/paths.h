/* What the injected faults allow: which nodes can exchange information, and how long a failover may
 * take. The times come from the manual. */
#pragma once

#include "tests/sim/oracle/oracle.h"

/* A path is a set of sites, as a set of their edges. It includes all global nodes and providers. A
 * manual incident has the empty path. */
struct second {
    unsigned up, wiped;
    unsigned congested; /* Nodes whose links count as cut, but may deliver messages late. */
    unsigned links[NODES];
    unsigned steady[NODES]; /* The links that the nodes have had the time to use. */
    unsigned connected; /* The edges that reach a global node, directly or through their peer. */
    /* The following members have the bits of the affected sites, and GLOBALS for the empty path. */
    unsigned faulty;       /* A fault is active. */
    unsigned failing_over; /* Paging may pause. */
    unsigned unreachable;  /* The global tier may be waiting for silent_after. */
    bool no_provider, slow_provider;
    int next_contact[G1]; /* When each edge is next connected, or NEVER. */
};

struct paths {
    const struct record *record;
    int wiped_at[NODES]; /* When each node last loses its database, or 0. */
    struct second at[RUN_MAX_S + 1];
};

/* The caller frees the result. */
struct paths *paths_new(const struct record *r);
/* Widens a set of edges or alerts to whole sites. */
unsigned sites_of(unsigned set);
bool is_fault(const struct event *e);
/* Returns the time by which paging duty has returned after the repair of the fault. */
int duty_settled_at(const struct paths *p, const struct event *fault);
/* Returns whether a fault or a failover affects the path at any time from `from` to `to`. */
bool is_faulty(const struct paths *p, unsigned path, int from, int to);
/* Returns the first time at which the node can know of the event, or NEVER. Information spreads
 * over the working links of M7, and Prometheus repeats its posts. */
int known_at(const struct paths *p, const struct event *e, int node);
/* Works like known_at for the content of an alert, which no global node sends to an edge. */
int received_at(const struct paths *p, const struct event *post, int node);
/* Returns the first time from `t` on at which no failover on the path is in progress. */
int after_failover(const struct paths *p, unsigned path, bool standby_serves, int t);
/* Returns the first time from `t` on at which an edge of the path is connected, or NEVER. */
int next_contact(const struct paths *p, unsigned path, int t);
