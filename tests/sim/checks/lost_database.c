/* Decides which incidents are exempt from the paging checks because a global node lost its
 * database. Each exemption requires evidence in the history. Without that evidence, the incident is
 * checked like any other. */
#include "tests/sim/checks/check.h"

static bool is_row_of_node(const struct h_ledger *l, int node, int64_t from, int64_t to)
{
    return l->node == node && l->t >= from && l->t <= to;
}

/* ---- Alarms known only to the lost database ---- */

static bool site_reported(const struct sim *s, int node, const char *site, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (is_row_of_node(l, node, from, to) && l->site == site &&
            (l->verdict == LEDGER_APPLIED || l->verdict == LEDGER_DUTY))
            return true;
    }
    return false;
}

/* Returns whether the node received messages in [from, to] from every site that became silent at
 * time `opened`. All such sites are checked, because the ledger does not record which site an
 * incident is about. The other alarms last only as long as the fault that caused them. */
static bool alarm_has_ended(const struct sim *s, int node, int64_t opened, int64_t from, int64_t to)
{
    bool any = false;

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (!is_row_of_node(l, node, opened, opened) || l->verdict != LEDGER_SITE ||
            strcmp(l->cause, "silent") != 0)
            continue;
        any = true;
        if (!site_reported(s, node, l->site, from, to))
            return false;
    }
    return any || !check_fault_near(s, to, to);
}

/* Returns whether any generation of the incident has had reports. */
static bool has_reports(const struct sim *s, const struct inc *i)
{
    struct inc *table = inc_table(s);
    bool any = false;

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        const struct inc *of = l->verdict == LEDGER_APPLIED ? inc_find(table, l->incident) : NULL;

        any |= of != NULL && of->key == i->key;
    }
    inc_free(table);
    return any;
}

/* Returns when the node first started with a wiped database in (from, by], or -1 if it did not. */
static int64_t wiped_after(const struct sim *s, int node, int64_t from, int64_t by)
{
    VEC_EACH (&s->h.lives, const struct h_life, l) {
        if (l->node == node && l->wiped && l->from > from && l->from <= by)
            return l->from;
    }
    return -1;
}

/* Works like wiped_after, and also finds a database that was rolled back to a time before the node
 * opened the incident. */
static int64_t opening_lost_at(const struct sim *s, const struct inc *i, int node, int64_t opened,
                               int64_t by)
{
    bool rolled_back = false;

    VEC_EACH (&i->events, const struct inc_event, e)
        rolled_back |= e->node == node && e->t == opened && e->what == INC_OPENED && e->forgotten;
    VEC_EACH (&s->h.lives, const struct h_life, l) {
        if (l->node == node && (l->wiped || (l->regressed && rolled_back)) && l->from > opened &&
            l->from <= by)
            return l->from;
    }
    return -1;
}

/* Sets opened[node] to the time at which each node opened the incident, or to 0 if it is not open
 * at that node at time `by`. */
static void open_since(const struct inc *i, int64_t by, int64_t opened[SIM_NODES_MAX])
{
    VEC_EACH (&i->events, const struct inc_event, e) {
        if (e->t <= by && (e->what == INC_OPENED || e->what == INC_REOPENED))
            opened[e->node] = e->t;
        if (e->t <= by && e->what == INC_RESOLVED)
            opened[e->node] = 0;
    }
}

bool inc_forgotten(const struct sim *s, const struct inc *i, int64_t by)
{
    int64_t opened[SIM_NODES_MAX] = {0};
    bool any = false;

    if (has_reports(s, i))
        return false; /* The edges will send the alerts again. */
    open_since(i, by, opened);
    for (int node = 0; node < s->nodes_n; node++) {
        int64_t next;

        if (opened[node] == 0)
            continue;
        any = true;
        next = opening_lost_at(s, i, node, opened[node], by);
        if (next < 0 || !alarm_has_ended(s, node, opened[node], next, by))
            return false;
    }
    return any;
}

/* ---- Generations known only to the lost database ---- */

/* After the loss, the node adopts the generation under which the other nodes have the same alerts
 * open, so no node can resolve the lost generation. No page is missed, because the other generation
 * must still escalate and is checked separately. */
bool inc_renumbered(const struct sim *s, const struct inc *table, const struct inc *i, int64_t by)
{
    int64_t opened[SIM_NODES_MAX] = {0};
    bool any = false;

    open_since(i, by, opened);
    for (int node = 0; node < s->nodes_n; node++) {
        int64_t next = opened[node] != 0 ? wiped_after(s, node, opened[node], by) : -1;

        if (opened[node] != 0 && (next < 0 || !inc_other_open(table, i, next)))
            return false;
        any = any || opened[node] != 0;
    }
    return any;
}

/* ---- Alerts of a force-resolved incident ---- */

/* Returns when the node resolved the incident in response to the user's request, or -1 if it did
 * not. */
static int64_t force_resolved_at(const struct inc *o, const struct h_action *a)
{
    int64_t t = -1;

    VEC_EACH (&o->events, const struct inc_event, e) {
        if (e->node == a->node && e->what == INC_RESOLVED && e->t <= a->t)
            t = e->t;
    }
    return t;
}

static bool had_row(const struct sim *s, const struct h_ledger *row, const struct inc *o, int node,
                    int64_t t)
{
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (is_row_of_node(l, node, 0, t) && l->verdict == LEDGER_APPLIED && l->incident == o->id &&
            l->fp == row->fp && l->stream == row->stream && l->epoch == row->epoch &&
            l->seq == row->seq)
            return true;
    }
    return false;
}

/* Returns whether every firing row applied for the incident's dedup key in (t, by] is one that the
 * node already had at time t. */
static bool has_only_old_rows(const struct sim *s, struct inc *table, const struct inc *o, int node,
                              int64_t t, int64_t by)
{
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        const struct inc *of;

        if (l->verdict != LEDGER_APPLIED || l->t <= t || l->t > by ||
            strcmp(l->cause, "resolved") == 0)
            continue;
        of = inc_find(table, l->incident);
        if (of != NULL && of->key == o->key && !had_row(s, l, o, node, t))
            return false;
    }
    return true;
}

bool inc_closed_before(const struct sim *s, struct inc *table, const struct inc *i, int64_t by)
{
    int64_t opened = -1;
    int opener = -1;

    VEC_EACH (&i->events, const struct inc_event, e) {
        /* Use the last opening, because a node that lost its database reuses generation numbers. */
        if (e->what == INC_OPENED && e->t <= by) {
            opened = e->t;
            opener = e->node;
        }
    }
    VEC_EACH (&s->h.user_actions, const struct h_action, a) {
        const struct inc *o = inc_find(table, a->incident);
        int64_t t;

        if (a->status != 200 || strcmp(a->verb, "resolve") != 0 || o == NULL || o == i ||
            o->key == NULL || o->key != i->key)
            continue;
        t = force_resolved_at(o, a);
        /* The opening node must have lost its database, because otherwise it would not have opened
         * the incident. */
        if (t >= 0 && t < opened && wiped_after(s, opener, t, opened) >= 0 &&
            has_only_old_rows(s, table, o, a->node, t, by))
            return true;
    }
    return false;
}
