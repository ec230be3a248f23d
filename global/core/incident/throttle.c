#include "global/core/incident/throttle.h"

#include "global/core/incident/incident_table.h"
#include "global/core/node/node.h"

/* The delay in ms is the number of sites squared, divided by this. That gives 0.4 s for 100 sites
 * and 10 s for 500. */
#define SITES_SQUARED_A_MS 25

struct throttle {
    struct heap paced; /* Incidents with a delayed update, ordered by due time. */
};

struct throttle *throttle_new(void)
{
    struct throttle *t = xcalloc(1, sizeof(*t));

    heap_init(&t->paced);
    return t;
}

void throttle_free(struct global *g)
{
    heap_clear(&node_throttle(g)->paced);
    free(node_throttle(g));
}

bool pace_applies(const struct incident *i)
{
    return i->sites.n >= PACE_SITES_MIN;
}

struct pace_turn pace_take_turn(struct global *g, struct incident *i)
{
    int64_t now = node_now(g).mono_ms,
            wait_ms = (int64_t)(i->sites.n * i->sites.n) / SITES_SQUARED_A_MS;
    struct pace *p = &i->pace;
    bool at_once = p->urgent || node_context(g)->stopping || !pace_applies(i);
    struct pace_turn turn = {.tell = at_once || now >= p->tell_mono_ms};

    turn.review = turn.tell || now >= p->review_mono_ms;
    p->urgent = false;
    if (turn.review)
        p->review_mono_ms = now + min_i64(wait_ms, PACE_REVIEW_MAX_MS);
    if (turn.tell) {
        p->tell_mono_ms = now + min_i64(wait_ms, PACE_TELL_MAX_MS);
        heap_remove(&node_throttle(g)->paced, &p->due);
    } else {
        heap_set(&node_throttle(g)->paced, &p->due,
                 turn.review ? p->tell_mono_ms : min_i64(p->review_mono_ms, p->tell_mono_ms));
    }
    return turn;
}

void pace_tick(struct global *g)
{
    struct heap *paced = &node_throttle(g)->paced;
    struct heap_node *n;

    while ((n = heap_first(paced)) != NULL &&
           (node_context(g)->stopping || n->at_ms <= node_now(g).mono_ms)) {
        heap_remove(paced, n);
        incident_alerts_changed(g, CONTAINER_OF(n, struct incident, pace.due));
    }
}

int64_t pace_next_ms(const struct global *g)
{
    return heap_next_ms(&node_throttle(g)->paced);
}

void pace_forget(struct global *g, struct incident *i)
{
    heap_remove(&node_throttle(g)->paced, &i->pace.due);
}
