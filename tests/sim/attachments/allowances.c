#include "tests/sim/attachments/allowances.h"

#define FAILOVER_S 45  /* After the start and the end of each fault, as in checks/page_delay.c. */
#define CATCH_UP_S 100 /* As in checks/standby_acks.c. */
#define SILENT_AFTER_S 90

static int start_of(const struct h_fault *f)
{
    return (int)(f->from / MS_PER_S);
}

static int end_of(const struct h_fault *f)
{
    return (int)(f->to / MS_PER_S) + 1;
}

static bool overlaps(const struct h_fault *f, int from, int to)
{
    return start_of(f) <= to && end_of(f) >= from;
}

int known_by(const struct sim *s, int t)
{
    int by = t + TRANSIT_S;

    VEC_EACH (&s->h.faults, const struct h_fault, f) { /* They are ordered by their start. */
        if (start_of(f) <= by)
            by = later(by, end_of(f) + CATCH_UP_S);
    }
    return by;
}

int known_until(const struct sim *s, int t)
{
    int until = t - TRANSIT_S;

    for (size_t i = s->h.faults.n; i-- > 0;) {
        const struct h_fault *f = &s->h.faults.v[i];

        if (start_of(f) <= t && known_by(s, start_of(f)) >= t)
            until = earlier(until, start_of(f) - TRANSIT_S);
    }
    return until;
}

/* ---- Deadlines ---- */

static bool cuts_site(const struct h_fault *f, int site)
{
    return f->kind == MARK_FAULT_CUT_SITE && f->other == site;
}

static bool is_node_fault(const struct h_fault *f)
{
    return f->kind != MARK_FAULT_CUT_SITE && f->kind != MARK_FAULT_GLOBALS_CUT;
}

/* Returns whether the site has no healthy global node at time t. */
static bool is_alone(const struct sim *s, int site, int t)
{
    unsigned failed = 0;

    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (overlaps(f, t, t) && cuts_site(f, site))
            return true;
        if (overlaps(f, t, t) && is_node_fault(f))
            failed |= ONE(f->node);
    }
    return __builtin_popcount(failed) == s->globals_n;
}

static bool is_in_failover(const struct sim *s, int site, int t)
{
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (!is_node_fault(f) && !cuts_site(f, site))
            continue;
        if ((start_of(f) <= t && t < start_of(f) + FAILOVER_S) ||
            (end_of(f) - 1 <= t && t < end_of(f) + FAILOVER_S))
            return true;
    }
    return false;
}

bool may_be_on_standby(const struct sim *s, int site, int t)
{
    for (int since = t - FAILOVER_S; since <= t + FAILOVER_S; since++) {
        if (is_alone(s, site, since))
            return true;
    }
    return false;
}

int page_deadline(const struct sim *s, int site, int due)
{
    int deadline = due + IN_FLIGHT_S;

    while (is_in_failover(s, site, deadline))
        deadline++;
    return deadline;
}

/* Only the node that last had paging duty pages for an unreachable site, and it may be down. */
static bool waits_for_site(const struct sim *s, int site, int t)
{
    if (!is_alone(s, site, t))
        return false;
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (overlaps(f, t, t) && is_node_fault(f) && f->kind != MARK_FAULT_ISOLATE)
            return true;
    }
    for (int since = t - SILENT_AFTER_S - IN_FLIGHT_S; since < t; since++) {
        if (!is_alone(s, site, since))
            return true;
    }
    return false;
}

int release_page_deadline(const struct sim *s, int site, int due)
{
    int deadline = due + IN_FLIGHT_S;

    while (is_in_failover(s, site, deadline) || waits_for_site(s, site, deadline))
        deadline++;
    return deadline;
}

/* Returns when the global tier has received a change at the site, and can act on it. */
static int reported_by(const struct sim *s, int site, int t)
{
    int by = t + TRANSIT_S;

    while (is_in_failover(s, site, by) || is_alone(s, site, by))
        by++;
    return by;
}

/* A node that misses the change or loses its database counts from its return. This delays the
 * release only if a second fault keeps the other nodes from releasing. */
int release_deadline(const struct sim *s, int site, int gone)
{
    int by = reported_by(s, site, gone) + RELEASE_S, by_all = by, faults = 0;

    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        faults += overlaps(f, gone, by + IN_FLIGHT_S);
        if (is_node_fault(f) &&
            overlaps(f, gone, f->kind == MARK_FAULT_WIPE ? by_all : gone + TRANSIT_S))
            by_all = later(by_all, reported_by(s, site, end_of(f)) + RELEASE_S);
    }
    return faults > 1 ? by_all : by;
}

bool may_lose_write(const struct sim *s, int node, int t)
{
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if ((f->kind == MARK_FAULT_WIPE || f->kind == MARK_FAULT_DISK_FULL) && f->node == node &&
            overlaps(f, t, known_by(s, t)))
            return true;
    }
    return false;
}

int release_restarts_at(const struct sim *s, int site, int from, int to)
{
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (f->kind == MARK_FAULT_WIPE && start_of(f) >= from && start_of(f) <= to &&
            is_alone(s, site, start_of(f) - 1))
            return reported_by(s, site, start_of(f));
    }
    return 0;
}
