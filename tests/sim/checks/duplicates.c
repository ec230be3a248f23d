/* Checks I3: a page is delivered once, and any repeat is flagged as a possible duplicate with its
 * cause. An unflagged duplicate is allowed only after a fault, if the second sender could not know
 * of the first page. */
#include "tests/sim/checks/check.h"

#define NEAR_MS (3 * MS_PER_MIN)

struct sent {
    const char *key;
    /* The first page with this key that is not flagged as a duplicate. */
    const struct h_page *first;
    uint64_t n;
    UT_hash_handle hh;
};

/* Returns whether the page is for a new incident that reuses a dedup key, because a node that lost
 * its database numbers the incidents about itself from the start again. A real duplicate would
 * follow within NEAR_MS of the database loss. */
static bool is_renumbered(const struct sim *s, const struct h_page *p, const struct h_page *first)
{
    return check_store_lost(s, p->node, first->sent_at, p->sent_at - NEAR_MS) &&
           !check_store_lost(s, p->node, p->sent_at - NEAR_MS, p->sent_at);
}

static void check_unflagged_duplicate(struct sim *s, const struct h_page *p,
                                      const struct h_page *first)
{
    if (p->node != first->node ? check_fault_near(s, first->sent_at - NEAR_MS, p->sent_at)
                               : is_renumbered(s, p, first)) {
        s->h.duplicates_excused++;
        return;
    }
    history_violation(s, p->got_at, "I3",
                      "page of %.8s at %u.%u.%u to %s twice without a mark: %s at %.3f, %s at %.3f",
                      p->incident, p->phase, p->round, p->step, p->target, s->nodes[first->node].id,
                      (double)first->sent_at / 1000, s->nodes[p->node].id,
                      (double)p->sent_at / 1000);
}

void check_duplicates(struct sim *s)
{
    struct sent *table = NULL, *e, *next;

    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (!p->page || !p->accepted)
            continue;
        HASH_FIND(hh, table, (const void *)&p->key, sizeof(p->key), e);
        if (e == NULL) {
            e = xcalloc(1, sizeof(*e));
            e->key = p->key;
            HASH_ADD(hh, table, key, sizeof(e->key), e);
        }
        e->n++;
        if (e->n > 1 && p->duplicate[0] != '\0') {
            s->h.duplicates_flagged++;
            history_mark(s, MARK_DUP_PAGE);
        }
        if (e->n > 1 && s->h.faults.n == 0 && !s->o.faults)
            history_violation(s, p->got_at, "I3", "page of %.8s to %s twice without a fault",
                              p->incident, p->target);
        if (p->duplicate[0] != '\0')
            continue;
        if (e->first != NULL)
            check_unflagged_duplicate(s, p, e->first);
        else
            e->first = p;
    }
    HASH_ITER (hh, table, e, next) {
        HASH_DEL(table, e);
        free(e);
    }
}
