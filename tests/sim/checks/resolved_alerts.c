/* Checks that an edge does not notify an alert as firing again after it has received the resolve,
 * unless there was a recent fault. A firing that has never been notified may still be notified
 * late. */
#include "tests/sim/checks/check.h"

#include <stdio.h>

#define NEAR_MS (4 * MS_PER_MIN)
/* Minimum time between the arrivals of a resolve at different edges that counts for the coverage
 * mark. */
#define APART_MS 200

/* Returns the last transition of the alert that the edge received by time `by`, or NULL. */
static const struct h_transition *last_received(const struct sim *s, size_t alert, int edge,
                                                int64_t by)
{
    const struct h_transition *last = NULL;

    VEC_EACH (&s->h.transitions, const struct h_transition, t) {
        if (t->alert == alert && t->received_at[edge] > 0 && t->received_at[edge] <= by)
            last = t;
    }
    return last;
}

static bool is_fault_free(const struct sim *s, int site, int64_t by)
{
    return !check_site_fault(s, site, by - NEAR_MS, by, 0) &&
           !check_message_lost(s, site, by - NEAR_MS, by);
}

/* Returns whether the site's receiver was notified before `by` of the resolve t or of the firing
 * that preceded it. */
static bool was_notified(const struct sim *s, const struct sim_alert *a,
                         const struct h_transition *t, int64_t by)
{
    int64_t begun = 0;
    char entry[32];

    for (const struct h_transition *u = s->h.transitions.v; u < t; u++) {
        if (u->alert == t->alert && u->firing)
            begun = u->t;
    }
    /* Matches both firing and resolved entries. */
    (void)snprintf(entry, sizeof(entry), "%s ", a->aid);
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (!p->page && p->accepted && p->got_at > begun && p->got_at < by &&
            strstr(p->alert_list, entry) != NULL)
            return true;
    }
    return false;
}

static void check_notification(struct sim *s, size_t alert, const struct h_page *p)
{
    const struct sim_alert *a = &s->alerts.v[alert];
    int edge = p->node % s->edges_n;
    const struct h_transition *t = last_received(s, alert, edge, p->sent_at);

    if (t == NULL || t->firing || t->known_at[edge] == 0 || t->known_at[edge] >= p->sent_at)
        return;
    if (is_fault_free(s, a->site, p->sent_at) && was_notified(s, a, t, p->sent_at))
        history_violation(s, p->sent_at, "ends",
                          "%s tells that %s fires, and knew its end at %.3f s",
                          s->nodes[p->node].id, a->aid, (double)t->known_at[edge] / 1000);
}

static void mark_staggered_resolves(struct sim *s)
{
    VEC_EACH (&s->h.transitions, const struct h_transition, t) {
        int64_t first = INT64_MAX, last = 0;

        for (int k = 0; k < s->edges_n; k++) {
            first = min_i64(first, t->received_at[k]);
            last = max_i64(last, t->received_at[k]);
        }
        if (!t->firing && first > 0 && last - first >= APART_MS &&
            is_fault_free(s, s->alerts.v[t->alert].site, last))
            history_mark(s, MARK_CLUSTER_ENDS_APART);
    }
}

void check_resolved_alerts(struct sim *s)
{
    if (!cluster_is_on(s))
        return;
    mark_staggered_resolves(s);
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        for (size_t i = 0; !p->page && i < s->alerts.n; i++) {
            char entry[32];

            /* Skip alerts that only one edge receives, because the other edges cannot know that
             * they have resolved. */
            if (s->alerts.v[i].edge >= 0)
                continue;
            (void)snprintf(entry, sizeof(entry), " +%s ", s->alerts.v[i].aid);
            if (strstr(p->alert_list, entry) != NULL)
                check_notification(s, i, p);
        }
    }
}
