/* Fixture for two global nodes that exchange their mirrors through an edge. */
#pragma once

#include "tests/unit/global/incident_world.h"

/* Two global nodes. The edge of fra1 grants paging duty to g1 and relays mirrors in both
 * directions. */
struct pair {
    struct world a, b;
    struct relay ab, ba;
};

static inline void pair_init(struct pair *p)
{
    *p = (struct pair){.ab = {0}};
    world_init_config(&p->a, "g1", TWO_NODE_CONFIG);
    world_init_config(&p->b, "g2", TWO_NODE_CONFIG);
    grant(&p->a, fra_e1, UUID_A);
    heartbeat_with_holder(&p->b, fra_e1, UUID_A, "g1", "");
}

static inline void pair_clear(struct pair *p)
{
    world_clear(&p->a);
    world_clear(&p->b);
}

static inline void relay_both_ways(struct pair *p)
{
    for (int n = 0; n < 3; n++) {
        relay(&p->ab, &p->a, &p->b, fra_e1, UUID_A);
        relay(&p->ba, &p->b, &p->a, fra_e1, UUID_A);
    }
}

#define BOTH(p, ...) \
    do { \
        SEND_ALERT(&(p)->a, fra_e1, UUID_A, __VA_ARGS__); \
        SEND_ALERT(&(p)->b, fra_e1, UUID_A, __VA_ARGS__); \
    } while (0)

/* Simulates a crash of g1. Its paging duty term expires, and the edge grants duty to g2. */
static inline void fail_over(struct pair *p)
{
    for (int n = 0; n < 3; n++) {
        (void)world_heartbeat(&p->b, fra_e1, UUID_A, 0, "");
        advance(&p->b, 10400);
    }
    advance_with_duty(&p->b, fra_e1, UUID_A, 10000);
}
