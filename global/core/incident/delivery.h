/* Defines the delivery records that are stored with an incident. paging/deliveries.h maintains
 * them. */
#pragma once

#include "common/base/base.h"

struct delivery {
    uint64_t page; /* Hash of the page's key. */
    /* Sort key. It is higher than that of every record that the node knew before. */
    uint64_t order;
    char *target, *reason; /* Target and reason of the page, as in `struct mark`. */
    /* Escalation position when the page was accepted. Until it is accepted, the position when the
     * provider reported on it. */
    unsigned lap, phase, round;
    int step;
    /* Index of the integration in the receiver. Valid only if `accepted` is set. */
    unsigned integration;
    bool accepted;
    bool failed;  /* The provider reported that the page reached no one. */
    bool busy;    /* The page failed because the line was busy. */
    bool handled; /* The paging node has reacted to the failure (paging/undelivered_fallback.h). */
    bool confirmed;        /* The provider reported that the text message was delivered. */
    bool outdated;         /* The resolved notification was sent after this page. */
    bool handled_by_peer;  /* Another node has just reported `handled`. Not stored. */
    int64_t known_mono_ms; /* When this process first learned of the failure. Not stored. */
};

/* A flag that applies to one round of the policy. It expires when the next round begins. */
struct round_flag {
    bool set;
    unsigned phase, round;
};

struct deliveries {
    struct delivery *v;
    size_t n, cap;
    /* A receiver that does not report deliveries has accepted a page of the policy in this
     * round. */
    struct round_flag reached;
    /* The incident fired again in this round after its resolved notification. `reached` is then
     * outdated, so every later page of the round gets a delivery record. */
    struct round_flag reopened;
};
