/* The delivery records that are stored with an incident. paging/deliveries.h maintains them. */
#pragma once

#include "common/base/base.h"

struct delivery {
    uint64_t page;         /* hash of the page's key */
    uint64_t order;        /* higher than that of every record that the node knew before */
    char *target, *reason; /* of the page's mark */
    /* The incident's position when the page was accepted or, until then, reported. */
    unsigned lap, phase, round;
    int step;
    unsigned integration; /* index in the receiver; valid only if accepted */
    bool accepted;
    bool failed;           /* the provider reported that the page reached nobody */
    bool busy;             /* the failure was a busy line */
    bool handled;          /* the paging node has reacted to the failure (undelivered.h) */
    bool confirmed;        /* the provider reported that the text message was delivered */
    bool outdated;         /* the resolved notification has followed the page */
    bool handled_by_peer;  /* `handled` has just arrived from another node; not stored */
    int64_t known_mono_ms; /* when this process first saw the failure; not stored */
};

/* A fact about one round. It lapses when the next round begins. */
struct round_flag {
    bool set;
    unsigned phase, round;
};

struct deliveries {
    struct delivery *v;
    size_t n, cap;
    /* A receiver that never reports accepted a page of the policy. */
    struct round_flag reached;
    /* The incident fired again after its resolved notification. That outdates `reached`, so every
     * later page of the round gets a record. */
    struct round_flag reopened;
};
