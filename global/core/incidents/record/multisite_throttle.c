#include "global/core/incidents/record/multisite_throttle.h"

#include "global/core/cluster/node/node.h"
#include "global/core/incidents/record/incident_table.h"

/* The delay in ms is the number of sites squared, divided by this. That gives 0.4 s for 100 sites
 * and 10 s for 500. */
#define SITES_SQUARED_PER_MS 25

struct throttle {
    struct heap delayed; /* Incidents with a delayed update, ordered by due time. */
};

struct throttle *throttle_new(void)
{
    struct throttle *t = xcalloc(1, sizeof(*t));

    heap_init(&t->delayed);
    return t;
}

void throttle_free(struct global *g)
{
    heap_clear(&node_modules(g)->throttle->delayed);
    free(node_modules(g)->throttle);
}

bool throttle_applies(const struct incident *i)
{
    return i->sites.n >= THROTTLE_SITES_MIN;
}

bool incident_has_many_sites(const struct global *g, struct str id)
{
    const struct incident *i = incident_get(g, id);

    return i != NULL && throttle_applies(i);
}

struct throttle_decision throttle_decide(struct global *g, struct incident *i)
{
    int64_t now = node_now(g).mono_ms,
            wait_ms = (int64_t)(i->sites.n * i->sites.n) / SITES_SQUARED_PER_MS;
    struct incident_throttle *p = &i->throttle;
    bool immediate = p->urgent || node_context(g)->stopping || !throttle_applies(i);
    struct throttle_decision decision = {.publish = immediate || now >= p->publish_mono_ms};

    decision.review = decision.publish || now >= p->review_mono_ms;
    p->urgent = false;
    if (decision.review)
        p->review_mono_ms = now + min_i64(wait_ms, THROTTLE_REVIEW_MAX_MS);
    if (decision.publish) {
        p->publish_mono_ms = now + min_i64(wait_ms, THROTTLE_PUBLISH_MAX_MS);
        heap_remove(&node_modules(g)->throttle->delayed, &p->due);
    } else {
        heap_set(&node_modules(g)->throttle->delayed, &p->due,
                 decision.review ? p->publish_mono_ms
                                 : min_i64(p->review_mono_ms, p->publish_mono_ms));
    }
    return decision;
}

bool throttle_postpone(struct global *g, struct incident *i, int64_t until_mono_ms)
{
    if (node_context(g)->stopping || node_now(g).mono_ms >= until_mono_ms)
        return false;
    heap_set(&node_modules(g)->throttle->delayed, &i->throttle.due, until_mono_ms);
    return true;
}

void throttle_tick(struct global *g)
{
    struct heap *delayed = &node_modules(g)->throttle->delayed;
    struct heap_node *n;

    while ((n = heap_first(delayed)) != NULL &&
           (node_context(g)->stopping || n->at_ms <= node_now(g).mono_ms)) {
        heap_remove(delayed, n);
        incident_alerts_changed(g, CONTAINER_OF(n, struct incident, throttle.due));
    }
}

int64_t throttle_next_ms(const struct global *g)
{
    return heap_next_ms(&node_modules(g)->throttle->delayed);
}

void throttle_forget(struct global *g, struct incident *i)
{
    heap_remove(&node_modules(g)->throttle->delayed, &i->throttle.due);
}
