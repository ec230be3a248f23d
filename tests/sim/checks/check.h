/* Judges of a run, one a promise (docs/ARCHITECTURE.md names them as the code does: I1 … I12). Each
 * reads the history only and adds violations to it. */
#pragma once

#include "tests/sim/sim.h"

void check_custody(struct sim *s);      /* I1 */
void check_paging(struct sim *s);       /* I2 */
void check_woken(struct sim *s);        /* I2, from an alert's beginning to a human */
void check_once(struct sim *s);         /* I3 */
void check_ack(struct sim *s);          /* I4 */
void check_duty(struct sim *s);         /* I5 */
void check_progress(struct sim *s);     /* I6 */
void check_views(struct sim *s);        /* I7 */
void check_stories(struct sim *s);      /* story */
void check_merge(struct sim *s);        /* I8 */
void check_mute(struct sim *s);         /* the other side of I2: silences hold */
void check_inhibit(struct sim *s);      /* what one edge knows mutes at all of its site */
void check_told(struct sim *s);         /* a site's own receivers */
void check_ends(struct sim *s);         /* … and of nothing that fires no more */
void check_silences(struct sim *s);     /* the edges of a site agree about them */
void check_conservation(struct sim *s); /* I11 */
void check_scope(struct sim *s);        /* I12 */
void check_late(struct sim *s);         /* in cuts.c's worlds: somebody is paged in time, */
void check_tiers(struct sim *s);        /* … by one tier at a time, */
void check_kept(struct sim *s);         /* … until an ack, which no tier forgets */
void check_shifts(struct sim *s);       /* a step pages whoever is on call */
void check_verdicts(struct sim *s);     /* in those of verdicts.c: what ledgers say */
void check_all(struct sim *s);

/* ---- what they share ---- */

enum inc_what {
    INC_OPENED,
    INC_REOPENED,
    INC_RESOLVED,
    INC_ACKED,
    INC_UNACKED,
    INC_ACK_REFUSED, /* taken back, as it could not be stored */
    INC_CLAIMED,
    INC_TERMINAL
};

struct inc_event {
    int64_t t;
    int node;
    enum inc_what what;
    bool forgotten; /* the node's store has lost it later */
    bool refused;   /* an ack: whoever gave it was told that it does not hold */
};

struct inc { /* an incident's life as all global nodes told it, in the order of time */
    const char *id;
    const char *key; /* dedup key: the same over its generations */
    bool adversary;  /* a forged alert is in it */
    bool muted;      /* of an alert that this site mutes */
    bool inhibited;  /* … by another alert, not by a silence */
    int muted_site;
    struct {
        struct inc_event *v;
        size_t n, cap;
    } events;
    UT_hash_handle hh;
};

struct inc *inc_table(const struct sim *s); /* in the order of first mention */
struct inc *inc_find(struct inc *table, const char *id);
/* Is another generation of the incident open at that time? Nodes that were apart may number them
 * differently until the incident closes; what is owed is owed once. */
bool inc_other_open(const struct inc *table, const struct inc *i, int64_t t);
/* Did a node that has the incident hold duty for one of its sites in that time? A node that lost
 * its store may number what it is told again differently from the one that pages; it owes nothing
 * while it has no duty. True for an incident without members. */
bool inc_in_duty(const struct sim *s, const struct inc *i, int64_t from, int64_t to);
/* Did all nodes that have it open lose their store, and hear the site again whose silence it is?
 * Every node opens such an incident for itself, so nobody is left who could resolve it; a site that
 * is still silent opens it anew. Never of an incident with members. */
bool inc_forgotten(const struct sim *s, const struct inc *i, int64_t by);
/* Did all nodes that have it open lose their store, while the others had the same alerts open under
 * another number? */
bool inc_renumbered(const struct sim *s, const struct inc *table, const struct inc *i, int64_t by);
/* Is it another generation of one that a person closed by force, of the very same rows, opened by
 * a node that lost its store in between? The node learns that the incident was closed, not for
 * which alerts, and pages them again while it has duty; a node that knows pages none of them. */
bool inc_closed_before(const struct sim *s, struct inc *table, const struct inc *i, int64_t by);
void inc_free(struct inc *table);

/* from + bound, pushed behind every fault that overlaps the wait. */
int64_t check_deadline(const struct sim *s, int64_t from, int64_t bound);
/* When all nodes have heard of what one did then, which travels with mirrors. */
#define CHECK_HEARD_MS (100 * MS_PER_S) /* from the end of the last fault */
int64_t check_heard_at(const struct sim *s, int64_t t);
bool check_fault_near(const struct sim *s, int64_t from, int64_t to);
/* One that touches what the site's edges and their receiver do, `kinds` of them only unless 0:
 * bits of MARK_FAULT_… */
bool check_site_fault(const struct sim *s, int site, int64_t from, int64_t to, unsigned kinds);
/* The same of one edge of it. */
bool check_edge_fault(const struct sim *s, int node, int64_t from, int64_t to);
/* When this life of the node stopped holding anything: its end, or the order to stop. */
int64_t check_over_at(const struct sim *s, int node, unsigned life);
bool check_concerns(const struct sim *s, int node, int site); /* an edge of it, or a global node */
/* When an edge of the site, or a global node, has restarted with a wrong clock, the last time; 0:
 * none has. It cannot know how long ago anything was; an edge takes what fires for ended until
 * Prometheus repeats it, and then for something new. */
int64_t check_restarted_off(const struct sim *s, int site, int64_t from, int64_t to);
/* Does the page, or notification, say that the alert fires? */
bool check_tells(const struct h_page *p, const struct sim_alert *a);
/* Is it a page of the global tier for a site that it cannot reach? I4 and I5 do not apply to it. */
static inline bool check_is_site_silent(const struct h_page *p)
{
    return strcmp(p->duplicate, "site_silent") == 0;
}
/* Is it a page to a person who has come on call? It does not start a step. */
static inline bool check_is_shift_change(const struct h_page *p)
{
    return strncmp(p->reason, "shift_change", strlen("shift_change")) == 0;
}
/* The turn after that one of the same alert, or the end of the run. */
int64_t check_episode_end(const struct sim *s, size_t turn);
/* Has an edge of the site lost its store in that time? */
bool check_store_lost(const struct sim *s, int node, int64_t from, int64_t to);
/* Has a word to one of the site's edges been lost, or come late? Each change is told a few times
 * only, so that one lost packet can leave an edge without it until the next full exchange. */
bool check_word_lost(const struct sim *s, int site, int64_t from, int64_t to);
