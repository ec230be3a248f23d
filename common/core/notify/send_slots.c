#include "common/core/notify/send_slots.h"

#include <assert.h>

void slots_init(struct slots *p)
{
    *p = (struct slots){0};
    TAILQ_INIT(&p->ready);
    heap_init(&p->slow_timer);
    heap_init(&p->probes);
}

/* ---- per-integration state ---- */

static struct slot *first_waiter(const struct entry *e)
{
    struct slot *x = NULL;

    for (size_t i = 0; i < SLOT_RANKS && x == NULL; i++)
        x = TAILQ_FIRST(&e->queues[i]);
    return x;
}

static void entry_free(struct slots *p, struct entry *e)
{
    assert(e->taken == 0 && first_waiter(e) == NULL);
    heap_remove(&p->probes, &e->probe);
    HASH_DEL(p->entries, e);
    free(e->m.text);
    free(e);
}

struct entry *slots_entry(struct slots *p, struct str name)
{
    struct entry *e;

    HASH_FIND(hh, p->entries, name.p, name.n, e);
    if (e == NULL) {
        e = xcalloc(1, sizeof(*e) + name.n + 1);
        for (size_t i = 0; i < SLOT_RANKS; i++)
            TAILQ_INIT(&e->queues[i]);
        e->failing_since_mono_ms = TIME_NEVER;
        e->name_n = name.n;
        memcpy(e->name, name.p, name.n);
        HASH_ADD_KEYPTR(hh, p->entries, e->name, e->name_n, e);
    }
    return e;
}

void slots_forget(struct slots *p)
{
    struct entry *e, *next;

    HASH_ITER (hh, p->entries, e, next) {
        free(e->m.text);
        e->m.text = NULL;
        if (e->taken == 0 && first_waiter(e) == NULL && e->failing_since_mono_ms == TIME_NEVER)
            entry_free(p, e);
    }
}

void slots_clear(struct slots *p)
{
    while (p->entries != NULL)
        entry_free(p, p->entries);
    heap_clear(&p->slow_timer);
    heap_clear(&p->probes);
}

/* ---- acquiring and releasing slots ---- */

static bool is_down(const struct entry *e)
{
    return e->failures >= SLOTS_FAILURES;
}

static bool has_room(const struct slots *p, const struct entry *e)
{
    if (is_down(e))
        return e->taken == e->slow && e->tried_mono_ms + SLOTS_PROBE_MS <= p->now_mono_ms;
    return e->taken - e->slow < SLOTS_EACH;
}

/* Updates the integration's membership in the ready list and the probe heap after its state has
 * changed. */
static void update_readiness(struct slots *p, struct entry *e)
{
    bool awaited = first_waiter(e) != NULL, ready = awaited && has_room(p, e);

    if (ready && !e->ready)
        TAILQ_INSERT_TAIL(&p->ready, e, link);
    else if (!ready && e->ready)
        TAILQ_REMOVE(&p->ready, e, link);
    e->ready = ready;
    if (awaited && !ready && is_down(e) && e->taken == e->slow)
        heap_set(&p->probes, &e->probe, e->tried_mono_ms + SLOTS_PROBE_MS);
    else
        heap_remove(&p->probes, &e->probe);
}

static void acquire(struct slots *p, struct slot *x)
{
    x->state = SLOT_TAKEN;
    x->entry->taken++;
    x->entry->tried_mono_ms = p->now_mono_ms;
    p->taken++;
    heap_set(&p->slow_timer, &x->slow_timer, p->now_mono_ms + SLOTS_SLOW_MS);
}

static void mark_slow(struct slots *p, struct slot *x)
{
    if (p->slow >= SLOTS_ALL / 2) {
        heap_set(&p->slow_timer, &x->slow_timer, p->now_mono_ms + SLOTS_SLOW_MS);
        return;
    }
    heap_remove(&p->slow_timer, &x->slow_timer);
    x->state = SLOT_SLOW;
    x->entry->slow++;
    p->slow++;
    update_readiness(p, x->entry);
}

static void run_timers(struct slots *p, struct now now)
{
    struct heap_node *n;

    p->now_mono_ms = now.mono_ms;
    while ((n = heap_first(&p->slow_timer)) != NULL && n->at_ms <= now.mono_ms)
        mark_slow(p, CONTAINER_OF(n, struct slot, slow_timer));
    while ((n = heap_first(&p->probes)) != NULL && n->at_ms <= now.mono_ms)
        update_readiness(p, CONTAINER_OF(n, struct entry, probe));
}

bool slot_acquire(struct slots *p, struct slot *x, struct entry *e, enum slot_rank rank,
                  struct now now)
{
    assert(x->entry == NULL);
    run_timers(p, now);
    x->entry = e;
    if (first_waiter(e) == NULL && has_room(p, e) && p->taken < SLOTS_ALL) {
        acquire(p, x);
        return true;
    }
    x->state = SLOT_WAITING;
    x->rank = rank;
    TAILQ_INSERT_TAIL(&e->queues[rank], x, link);
    p->awaited++;
    update_readiness(p, e);
    return false;
}

static void dequeue(struct slots *p, struct slot *x)
{
    TAILQ_REMOVE(&x->entry->queues[x->rank], x, link);
    p->awaited--;
}

struct slot *slots_next(struct slots *p, struct now now)
{
    struct slot *x;
    struct entry *e;

    run_timers(p, now);
    e = TAILQ_FIRST(&p->ready);
    if (e == NULL || p->taken >= SLOTS_ALL)
        return NULL;
    TAILQ_REMOVE(&p->ready, e, link); /* moves it to the end of the list if it stays ready */
    e->ready = false;
    x = first_waiter(e);
    dequeue(p, x);
    acquire(p, x);
    update_readiness(p, e);
    return x;
}

void slot_release(struct slots *p, struct slot *x)
{
    struct entry *e = x->entry;

    if (e == NULL)
        return;
    if (x->state == SLOT_WAITING) {
        dequeue(p, x);
    } else {
        heap_remove(&p->slow_timer, &x->slow_timer);
        e->taken--;
        p->taken--;
        e->slow -= x->state == SLOT_SLOW;
        p->slow -= x->state == SLOT_SLOW;
    }
    x->entry = NULL;
    update_readiness(p, e);
}

int64_t slots_next_ms(const struct slots *p)
{
    if (p->awaited == 0)
        return TIME_NEVER;
    return min_i64(heap_next_ms(&p->slow_timer), heap_next_ms(&p->probes));
}

/* ---- delivery results ---- */

void entry_accepted(struct slots *p, struct entry *e)
{
    e->failing_since_mono_ms = TIME_NEVER;
    e->failures = 0;
    e->accepted_mono_ms = p->now_mono_ms;
    update_readiness(p, e);
}

void entry_failed(struct slots *p, struct entry *e)
{
    e->failures++;
    update_readiness(p, e);
}

bool slots_all_down(const struct slots *p)
{
    bool down = false;

    for (const struct entry *e = p->entries; e != NULL; e = e->hh.next) {
        if (e->failures == 0 && e->accepted_mono_ms > 0)
            return false;
        down = down || e->failures >= SLOTS_FAILURES;
    }
    return down;
}
