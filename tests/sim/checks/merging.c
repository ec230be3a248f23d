/* Checks I8: an incident that merges several alerts shows all of their sites and their highest
 * severity. */
#include "tests/sim/checks/check.h"

#include <stdio.h>

/* Time from building a page to sending it when the disk is slow. */
#define SLACK_MS (20 * MS_PER_S)

/* Records that an alert from a site joined an incident at one node. */
struct joined {
    /* `until` is when a new incident replaced this one under the same ID, before anyone was
     * notified of it. */
    int64_t t, until;
    int node;
    unsigned store_life;
    const char *incident, *site;
    uint64_t fp;
};

struct joins {
    struct joined *v;
    size_t n, cap;
};

static bool has_site(const char *sites, const char *site)
{
    char entry[24];

    (void)snprintf(entry, sizeof(entry), " %s ", site);
    return strstr(sites, entry) != NULL;
}

static void check_pages(struct sim *s, const struct joins *j)
{
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        unsigned life = 0;

        if (!p->page)
            continue;
        if (strchr(p->sites + 1, ' ') != strrchr(p->sites, ' '))
            history_mark(s, MARK_MULTI_SITE);
        VEC_EACH (&s->h.lives, const struct h_life, l) {
            if (l->node == p->node && l->life == p->life)
                life = l->store_life;
        }
        VEC_EACH (j, const struct joined, m) {
            if (m->incident == p->incident && m->node == p->node && m->store_life == life &&
                m->t < p->sent_at - SLACK_MS && p->sent_at < m->until &&
                !has_site(p->sites, m->site)) {
                history_violation(s, p->sent_at, "I8", "%s paged %.8s for%sand hides %s",
                                  s->nodes[p->node].id, p->incident, p->sites, m->site);
                break;
            }
        }
    }
}

static int rank(const char *severity)
{
    static const char *const names[] = {"none", "info", "warning", "error", "critical"};

    for (int i = 0; i < (int)ARRAY_SIZE(names); i++) {
        if (strcmp(severity, names[i]) == 0)
            return i;
    }
    return 0;
}

static void check_final_incidents(struct sim *s, const struct joins *j)
{
    VEC_EACH (&s->h.incidents, const struct h_incident, i) {
        int severity = 0;

        VEC_EACH (j, const struct joined, m) {
            if (m->incident != i->id || m->node != i->node || m->until != INT64_MAX ||
                m->store_life != s->nodes[i->node].store_life)
                continue;
            if (!has_site(i->sites, m->site))
                history_violation(s, s->now, "I8", "%s shows %.8s with%sand hides %s",
                                  s->nodes[i->node].id, i->id, i->sites, m->site);
            VEC_EACH (&s->alerts, const struct sim_alert, a) {
                if (a->fp == m->fp && a->firing && !a->muted && rank(a->severity) > severity &&
                    strcmp(s->site_names[a->site], m->site) == 0)
                    severity = rank(a->severity);
            }
        }
        if (rank(i->severity) < severity)
            history_violation(s, s->now, "I8", "%s shows %.8s as %s", s->nodes[i->node].id, i->id,
                              i->severity);
    }
}

static void end_replaced_incident(struct joins *j, const struct h_ledger *l)
{
    VEC_EACH (j, struct joined, m) {
        if (m->incident == l->incident && m->node == l->node)
            m->until = min_i64(m->until, l->t);
    }
}

void check_merging(struct sim *s)
{
    struct joins joins = {0};

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->verdict == LEDGER_INCIDENT && strcmp(l->cause, "begun anew") == 0)
            end_replaced_incident(&joins, l);
        if (l->verdict == LEDGER_APPLIED && !l->lost && l->incident[0] != '\0' &&
            strcmp(l->cause, "firing") == 0)
            *VEC_PUSH(&joins) = (struct joined){.t = l->t,
                                                .until = INT64_MAX,
                                                .node = l->node,
                                                .store_life = l->store_life,
                                                .incident = l->incident,
                                                .site = l->site,
                                                .fp = l->fp};
    }
    check_pages(s, &joins);
    check_final_incidents(s, &joins);
    VEC_CLEAR(&joins);
}
