/* Selects the checkers for a run, and implements their shared queries about faults and
 * incidents. */
#include "tests/sim/checks/check.h"

#include <stdio.h>

void check_all(struct sim *s)
{
    if (s->stuck) /* The history of an aborted run is incomplete, so it cannot be checked. */
        return;
    if (s->o.verdicts) {
        check_verdicts(s);
        return;
    }
    if (s->o.cuts) {
        check_page_delay(s);
        check_one_tier_pages(s);
        check_standby_acks(s);
        return;
    }
    check_durability(s);
    check_paging(s);
    check_first_page(s);
    check_duplicates(s);
    check_ack(s);
    check_paging_duty(s);
    check_escalation_progress(s);
    check_api_views(s);
    check_timelines(s);
    check_merging(s);
    check_muting(s);
    check_inhibition(s);
    check_site_notifications(s);
    check_resolved_alerts(s);
    check_silence_convergence(s);
    check_conservation(s);
    check_certificate_scope(s);
}

/* Returns whether the fault affects only the links within a cluster. Such faults do not extend
 * paging deadlines. */
static bool is_cluster_link_fault(const struct h_fault *f)
{
    return f->kind >= MARK_FAULT_EDGES_CUT && f->kind <= MARK_FAULT_GLOBALS_CLOG;
}

int64_t check_deadline(const struct sim *s, int64_t from, int64_t bound)
{
    int64_t d = from + bound;
    bool moved = true;

    while (moved) {
        moved = false;
        VEC_EACH (&s->h.faults, const struct h_fault, f) {
            if (!is_cluster_link_fault(f) && f->from <= d && f->to > d - bound &&
                f->to + bound > d) {
                d = f->to + bound;
                moved = true;
            }
        }
    }
    return d;
}

int64_t check_replicated_at(const struct sim *s, int64_t t)
{
    int64_t at = t + CHECK_REPLICATION_MS;
    bool moved = true;

    while (moved) {
        moved = false;
        VEC_EACH (&s->h.faults, const struct h_fault, f) {
            if (f->kind != MARK_FAULT_WALL && f->from <= at && f->to + CHECK_REPLICATION_MS > at) {
                at = f->to + CHECK_REPLICATION_MS;
                moved = true;
            }
        }
    }
    return at;
}

bool check_fault_near(const struct sim *s, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (!is_cluster_link_fault(f) && f->from <= to && f->to >= from)
            return true;
    }
    return false;
}

static bool overlaps(const struct h_fault *f, int64_t from, int64_t to)
{
    return f->from <= to && f->to >= from;
}

static bool is_node_fault(enum mark_kind k)
{
    switch (k) {
    case MARK_FAULT_CRASH:
    case MARK_FAULT_STOP:
    case MARK_FAULT_PAUSE:
    case MARK_FAULT_DISK_FULL:
    case MARK_FAULT_DISK_ERROR:
    case MARK_FAULT_DISK_SLOW:
    case MARK_FAULT_WALL:
    case MARK_FAULT_REGRESS:
    case MARK_FAULT_WIPE:
        return true;
    default:
        return false;
    }
}

bool check_edge_fault(const struct sim *s, int node, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (is_node_fault(f->kind) && f->node == node && overlaps(f, from, to))
            return true;
    }
    return false;
}

static bool affects_site(const struct sim *s, const struct h_fault *f, int site)
{
    if (f->kind >= MARK_FAULT_RECEIVER_5XX && f->kind <= MARK_FAULT_RECEIVER_DOWN) {
        const char *name = s->receivers[f->other].name;

        return strncmp(name, "dc-", 3) == 0 && strcmp(name + 3, s->site_names[site]) == 0;
    }
    return (is_node_fault(f->kind) || is_cluster_link_fault(f) || f->kind == MARK_FAULT_LOSS) &&
           s->nodes[f->node].edge && f->node / s->edges_n == site;
}

bool check_site_fault(const struct sim *s, int site, int64_t from, int64_t to, unsigned kinds)
{
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (overlaps(f, from, to) && (kinds == 0 || (kinds & BIT(f->kind)) != 0) &&
            affects_site(s, f, site))
            return true;
    }
    return false;
}

bool check_store_lost(const struct sim *s, int node, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.lives, const struct h_life, l) {
        if (l->node == node && (l->wiped || l->regressed) && l->from >= from && l->from <= to)
            return true;
    }
    return false;
}

int64_t check_stopped_at(const struct sim *s, int node, unsigned life)
{
    VEC_EACH (&s->h.lives, const struct h_life, l) {
        if (l->node == node && l->life == life)
            return l->stop_at > 0 ? l->stop_at : l->to >= 0 ? l->to : INT64_MAX;
    }
    return INT64_MAX;
}

bool check_concerns(const struct sim *s, int node, int site)
{
    return !s->nodes[node].edge || node / s->edges_n == site;
}

int64_t check_skewed_restart_at(const struct sim *s, int site, int64_t from, int64_t to)
{
    int64_t last = 0;

    VEC_EACH (&s->h.lives, const struct h_life, l) {
        VEC_EACH (&s->h.faults, const struct h_fault, f) {
            if (f->kind == MARK_FAULT_WALL && f->node == l->node &&
                check_concerns(s, l->node, site) && l->from >= from && l->from <= to &&
                overlaps(f, l->from, l->from))
                last = max_i64(last, l->from);
        }
    }
    return last;
}

bool check_reports_firing(const struct h_page *p, const struct sim_alert *a)
{
    char entry[sizeof(a->aid) + 4];

    (void)snprintf(entry, sizeof(entry), " +%s ", a->aid);
    return strstr(p->alert_list, entry) != NULL;
}

int64_t check_episode_end(const struct sim *s, size_t transition)
{
    const struct h_transition *v = s->h.transitions.v;

    for (size_t i = transition + 1; i < s->h.transitions.n; i++) {
        if (v[i].alert == v[transition].alert)
            return v[i].t;
    }
    return s->h.end_at;
}

struct inc *inc_find(struct inc *table, const char *id)
{
    struct inc *i;

    /* IDs are interned, so the pointer is the key. */
    HASH_FIND(hh, table, (const void *)&id, sizeof(id), i);
    return i;
}

static bool event_of(const struct h_ledger *l, enum inc_what *ret)
{
    static const struct {
        const char *cause;
        enum inc_what what;
    } causes[] = {{"opened", INC_OPENED},
                  {"reopened", INC_REOPENED},
                  {"resolved", INC_RESOLVED},
                  {"superseded", INC_RESOLVED},
                  {"unacked", INC_UNACKED},
                  {"uncovered", INC_UNACKED},         /* Unacknowledged alerts joined. */
                  {"covered", INC_ACKED},             /* The unacknowledged alerts resolved. */
                  {"ack refused", INC_ACK_REJECTED}}; /* Successful acks use LEDGER_ACK. */

    if (l->verdict == LEDGER_STEP_CLAIMED || l->verdict == LEDGER_TERMINAL) {
        *ret = l->verdict == LEDGER_TERMINAL ? INC_TERMINAL : INC_CLAIMED;
        return true;
    }
    if (l->verdict == LEDGER_ACK) {
        *ret = INC_ACKED;
        return true;
    }
    for (size_t i = 0; l->verdict == LEDGER_INCIDENT && i < ARRAY_SIZE(causes); i++) {
        if (strcmp(l->cause, causes[i].cause) == 0) {
            *ret = causes[i].what;
            return true;
        }
    }
    return false;
}

static void record_muted(const struct sim *s, struct inc *i, uint64_t fp)
{
    VEC_EACH (&s->alerts, const struct sim_alert, a) {
        if (!a->muted || a->fp != fp)
            continue;
        i->muted = true;
        i->inhibited = a->inhibited;
        i->muted_site = a->site;
    }
}

/* Requests that complete within this time count as retries of the same acknowledgement. */
#define SAME_ACK_MS (30 * MS_PER_S)

/* Returns the ledger row of the node at which the user made the acknowledgement, or NULL. The other
 * nodes receive it through mirrors. */
static const struct h_ledger *find_original_ack(const struct sim *s, const char *id)
{
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->verdict == LEDGER_ACK && l->what == id && strcmp(l->cause, "api") == 0)
            return l;
    }
    return NULL;
}

static bool ack_was_rejected(const struct sim *s, const struct h_ledger *l)
{
    bool rejected = false;

    l = l->verdict == LEDGER_ACK ? find_original_ack(s, l->what) : NULL;
    if (l == NULL)
        return false;
    VEC_EACH (&s->h.user_actions, const struct h_action, a) {
        if (a->node != l->node || a->incident != l->incident || strcmp(a->verb, "ack") != 0 ||
            a->t < l->t || a->t > l->t + SAME_ACK_MS)
            continue;
        if (a->status == 200 || a->status == 202)
            return false;
        rejected |= a->status == 503;
    }
    return rejected;
}

struct inc *inc_table(const struct sim *s)
{
    struct inc *table = NULL;

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        struct inc *i;
        enum inc_what what;

        if (l->incident[0] == '\0' || l->lost)
            continue;
        i = inc_find(table, l->incident);
        if (i == NULL) {
            i = xcalloc(1, sizeof(*i));
            i->id = l->incident;
            HASH_ADD(hh, table, id, sizeof(i->id), i);
        }
        if (strncmp(l->stream, "aaaaaaaa", 8) == 0)
            i->adversary = true;
        if (l->verdict == LEDGER_APPLIED)
            record_muted(s, i, l->fp);
        if (l->verdict == LEDGER_INCIDENT)
            i->key = l->what;
        if (event_of(l, &what))
            *VEC_PUSH(&i->events) = (struct inc_event){.t = l->t,
                                                       .node = l->node,
                                                       .what = what,
                                                       .forgotten = l->forgotten,
                                                       .rejected = ack_was_rejected(s, l)};
    }
    return table;
}

bool inc_other_open(const struct inc *table, const struct inc *i, int64_t t)
{
    for (const struct inc *o = table; o != NULL; o = o->hh.next) {
        bool open = false;

        if (o == i || o->key != i->key || o->key == NULL)
            continue;
        VEC_EACH (&o->events, const struct inc_event, e) {
            if (e->t <= t && (e->what == INC_OPENED || e->what == INC_REOPENED))
                open = true;
            if (e->t <= t && e->what == INC_RESOLVED)
                open = false;
        }
        if (open)
            return true;
    }
    return false;
}

/* Returns whether the incident is open at the node at any time in [from, to]. */
static bool open_at(const struct inc *i, int node, int64_t from, int64_t to)
{
    bool open = false;

    VEC_EACH (&i->events, const struct inc_event, e) {
        if (e->node != node || e->t > to)
            continue;
        if (e->what == INC_OPENED || e->what == INC_REOPENED)
            open = true;
        else if (e->what == INC_RESOLVED && e->t < from)
            open = false; /* The same generation may still reopen later. */
    }
    return open;
}

bool inc_in_duty(const struct sim *s, const struct inc *i, int64_t from, int64_t to)
{
    const char *sites[16];
    size_t n = 0;

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        size_t k = 0;

        if (l->verdict != LEDGER_APPLIED || l->incident != i->id)
            continue;
        while (k < n && strcmp(sites[k], l->site) != 0)
            k++;
        if (k == n && n < ARRAY_SIZE(sites))
            sites[n++] = l->site;
    }
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->verdict != LEDGER_DUTY || l->t < from || l->t > to || !open_at(i, l->node, from, to))
            continue;
        if (n == 0) /* The incident's sites are unknown, so duty for any site counts. */
            return true;
        for (size_t k = 0; k < n; k++) {
            if (strcmp(sites[k], l->site) == 0)
                return true;
        }
    }
    return false;
}

void inc_free(struct inc *table)
{
    struct inc *i, *next;

    HASH_ITER (hh, table, i, next) {
        HASH_DEL(table, i);
        VEC_CLEAR(&i->events);
        free(i);
    }
}

bool check_message_lost(const struct sim *s, int site, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.losses, const struct h_loss, l) {
        if (l->t >= from && l->t <= to && l->to / s->edges_n == site)
            return true;
    }
    return false;
}
