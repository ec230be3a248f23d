/* Checks that an alert that is silenced at all edges of its site is neither paged nor notified. A
 * site is exempt once one of its edges has lost its database or had a wrong clock, because that
 * edge may not apply the silence. */
#include "tests/sim/checks/check.h"

static bool may_ignore_silence(const struct sim *s, int node, int64_t by)
{
    VEC_EACH (&s->h.lives, const struct h_life, l) {
        if (l->node == node && l->from <= by && (l->wiped || l->regressed || l->store_life > 1))
            return true;
    }
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (f->node == node && f->from <= by && f->kind == MARK_FAULT_WALL)
            return true;
    }
    return false;
}

static bool site_may_page(const struct sim *s, int site, int64_t at)
{
    for (int k = 0; k < s->edges_n; k++) {
        if (may_ignore_silence(s, sim_site_edge(s, site, k), at))
            return true;
    }
    return false;
}

/* Checks that the site's receiver gets no notification for the silenced alert. */
static void check_notifications(struct sim *s, const struct sim_alert *a)
{
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (!p->page && str_contains(str_from(p->alert_list), str_from(a->aid)) &&
            !site_may_page(s, a->site, p->sent_at))
            history_violation(s, p->sent_at, "I2", "%s told %s, which is silenced",
                              s->nodes[p->node].id, a->aid);
    }
}

void check_muting(struct sim *s)
{
    struct inc *table = inc_table(s);

    VEC_EACH (&s->h.pages, const struct h_page, p) {
        const struct inc *i = p->page ? inc_find(table, p->incident) : NULL;

        if (i == NULL || !i->muted || i->inhibited || i->adversary)
            continue;
        if (!site_may_page(s, i->muted_site, p->sent_at))
            history_violation(s, p->sent_at, "I2", "%s paged %.8s, which is silenced",
                              s->nodes[p->node].id, i->id);
    }
    inc_free(table);
    VEC_EACH (&s->alerts, const struct sim_alert, a) {
        if (a->muted && !a->inhibited)
            check_notifications(s, a);
    }
}
