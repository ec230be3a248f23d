/* Decides which addresses to join and when the cluster has settled. It periodically re-resolves the
 * configured peer names and retries peers that were lost. The cluster is settled once its
 * membership is stable enough to act on.
 *
 * This module does no I/O. It receives resolved addresses and gossip events, and starts joins
 * through gossip_join. At most one join per address is in progress at a time. */
#pragma once

#include "common/core/gossip/gossip.h"

struct discovery;

#define DISCOVERY_FAILED_MAX 1024

struct discovery_options {         /* Fields that are 0 get Alertmanager's defaults. */
    int64_t reconnect_interval_ms; /* Time between attempts to rejoin lost peers. Default 10 s. */
    int64_t reconnect_timeout_ms;  /* How long to keep retrying a lost peer. Default 6 h. */
    /* Time between DNS lookups of the configured peers. Default 15 s. */
    int64_t refresh_interval_ms;
    /* Time between checks of the peer count while settling. Default 2 s. */
    int64_t settle_interval_ms;
    /* Maximum time to wait for the cluster to settle, or negative to not wait. Default 60 s. */
    int64_t settle_timeout_ms;
    /* True if peers are configured. Settling then also waits until one of them has answered, all
     * joins have failed, or their names have resolved only to this node for refresh_interval_ms. */
    bool has_configured_peers;
    /* If true, skip settling at startup. The node still settles again after a process pause. */
    bool skip_initial_settle;
};

struct discovery *discovery_new(struct discovery_options options, struct now now);
void discovery_free(struct discovery *p);

/* Runs the timers that are due. Returns true if the caller must resolve the configured peer names
 * and pass the result to discovery_resolved. The first call always returns true. */
bool discovery_tick(struct discovery *p, struct now now, struct gossip *g,
                    struct gossip_output *out);
int64_t discovery_next_ms(const struct discovery *p);

/* Joins each resolved address that does not belong to this node or a present peer. Until the first
 * join succeeds, present peers are joined too. Unreachable addresses are retried together with lost
 * peers. */
void discovery_resolved(struct discovery *p, struct now now, struct gossip *g,
                        const struct gossip_address *v, size_t n, struct gossip_output *out);

void discovery_event(struct discovery *p, struct now now, const struct gossip_event *e);

/* Sets the number of tocsin nodes, including this one, that must be present for the cluster to
 * settle. 0 means any number. This does not apply when settling again after a process pause, so
 * that a missing node cannot block the surviving ones. */
void discovery_expect(struct discovery *p, size_t tocsin_peers);

/* Returns whether the cluster has settled. That happens when the peer count is the same in four
 * consecutive checks with all expected nodes present and the initial join has finished (see
 * has_configured_peers), or when the settle timeout expires. The result stays true until the
 * process is paused (GOSSIP_PROCESS_PAUSED).
 *
 * Do not send notifications before the cluster has settled, because a peer may have sent them or be
 * about to. */
bool discovery_ready(const struct discovery *p);

/* Returns whether the configured peer names have so far resolved to no address except this node's.
 * If DNS lists only nodes that report ready, some node has to report ready first. */
bool discovery_found_no_peers(const struct discovery *p);

struct discovery_stats {
    size_t failed;                  /* Number of unreachable addresses being retried. */
    uint64_t joined, left, updated; /* Counts of peer events. */
    uint64_t reconnections, reconnections_failed;
    uint64_t refreshes, refreshes_failed; /* Successful and failed joins of configured peers. */
    /* Addresses dropped after reconnect_timeout_ms, and addresses evicted from a full list. */
    uint64_t given_up, evicted;
};
struct discovery_stats discovery_stats(const struct discovery *p);
