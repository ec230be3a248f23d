/* A story in which the edges of a hub receive the alerts of several sites, and another site has its
 * own edges. No setting depends on sites, so the story must page alike with and without the hub's
 * mapping. */
#pragma once

#include "tests/sim/sim.h"

struct message {
    int64_t at_ms;
    bool is_after_fault;
    /* The recipient, the kind of message, the alert name and the firing hosts. */
    char text[200];
};

struct outcome {
    struct {
        struct message *v;
        size_t n, cap;
    } messages;
    unsigned standby_pages, answers, silences, faults;
    unsigned mapped; /* Messages that name a site without edges. */
    bool is_stuck;
};

/* The caller must clear the outcome's messages. */
struct outcome story_play(uint64_t seed, bool has_mapping, bool has_faults, bool trace);
