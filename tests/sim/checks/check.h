/* The checkers, which examine a finished run, and their shared helpers. Each checker verifies one
 * guarantee. It reads the history and adds violations to it, but never calls an engine.
 * docs/guarantees/rules.md lists the guarantees under the same numbers (I1, I2 and so on). */
#pragma once

#include "tests/sim/sim.h"

void check_durability(
    struct sim *s);               /* I1: accepted alerts are stored and reach every global node. */
void check_paging(struct sim *s); /* I2: every open incident is paged in time. */
void check_first_page(struct sim *s); /* I2: every new firing leads to a page. */
void check_duplicates(struct sim *s); /* I3: duplicate pages are flagged. */
void check_ack(struct sim *s);        /* I4: an acknowledgement stops the escalation. */
void check_paging_duty(
    struct sim *s); /* I5: one global node at a time has paging duty for a site. */
void check_escalation_progress(struct sim *s); /* I6: unacknowledged incidents keep escalating. */
void check_api_views(struct sim *s); /* I7: after recovery, nodes list exactly the firing alerts. */
void check_timelines(struct sim *s); /* All global nodes have the same incident timelines. */
void check_merging(struct sim *s);   /* I8: merging hides no site and no higher severity. */
void check_muting(struct sim *s);    /* I2: silenced alerts are not notified or paged. */
void check_inhibition(struct sim *s);         /* An inhibition applies at all edges of the site. */
void check_site_notifications(struct sim *s); /* A site's receiver is notified of every alert. */
void check_resolved_alerts(struct sim *s); /* Resolved alerts are not notified as firing again. */
void check_silence_convergence(
    struct sim *s);                     /* The edges of a site converge on the same silences. */
void check_conservation(struct sim *s); /* I11: every accepted row is accounted for. */
void check_certificate_scope(
    struct sim *s);                       /* I12: a certificate is valid for its own site only. */
void check_page_delay(struct sim *s);     /* With --cuts, firing alerts are paged in time. */
void check_one_tier_pages(struct sim *s); /* With --cuts, only one tier pages at a time. */
void check_standby_acks(struct sim *s);   /* With --cuts, both tiers respect an acknowledgement. */
void check_verdicts(struct sim *s); /* With --verdicts, the ledgers match the reference model. */
void check_all(struct sim *s);
/* Unlike the other checkers, this one is called during the run, with each log record. */
void check_safety_net(struct sim *s, const struct sim_node *n, const struct log_record *r);

/* ---- Shared helpers ---- */

enum inc_what {
    INC_OPENED,
    INC_REOPENED,
    INC_RESOLVED,
    INC_ACKED,
    INC_UNACKED,
    INC_ACK_REJECTED, /* An acknowledgement was rolled back because it could not be stored. */
    INC_CLAIMED,
    INC_TERMINAL
};

struct inc_event {
    int64_t t;
    int node;
    enum inc_what what;
    bool forgotten; /* The node's database later lost this event. */
    bool
        rejected; /* The event is an acknowledgement whose request returned an error to the user. */
};

/* The events of one incident from the ledgers of all global nodes, in time order. */
struct inc {
    const char *id;
    const char *key; /* The dedup key, which is the same for all generations of the incident. */
    bool adversary;  /* The incident contains an alert forged by the adversary. */
    bool muted;      /* The incident contains an alert that is muted at muted_site. */
    bool inhibited;  /* The alert is muted by an inhibition instead of a silence. */
    int muted_site;
    struct {
        struct inc_event *v;
        size_t n, cap;
    } events;
    UT_hash_handle hh;
};

/* Builds a table of all incidents, in order of their first appearance in the ledger. */
struct inc *inc_table(const struct sim *s);
struct inc *inc_find(struct inc *table, const char *id);
/* Returns whether another generation of the incident is open at time t. Nodes that were partitioned
 * may use different generation numbers until the incident resolves, and only one of the generations
 * has to be paged. */
bool inc_other_open(const struct inc *table, const struct inc *i, int64_t t);
/* Returns whether a node with the incident open held paging duty for one of its sites in [from,
 * to]. If the incident has no reports, duty for any site counts. A node that lost its database may
 * assign a different generation than the paging node, and it does not have to page that generation
 * without duty. */
bool inc_in_duty(const struct sim *s, const struct inc *i, int64_t from, int64_t to);
/* Returns whether an alarm was orphaned by time `by`: all nodes that had it open lost their
 * database, and its cause has ended. Each node opens such an incident independently, so no node is
 * left to resolve it. Always returns false for an incident with reports. */
bool inc_forgotten(const struct sim *s, const struct inc *i, int64_t by);
/* Returns whether all nodes that had the incident open lost their database while the other nodes
 * had the same alerts open under another generation. */
bool inc_renumbered(const struct sim *s, const struct inc *table, const struct inc *i, int64_t by);
/* Returns whether the incident is a new generation of one that a user force-resolved, with exactly
 * the same rows, opened by a node that lost its database in between. That node learns that the
 * incident was resolved, but not for which alerts, so it pages them again while it has paging duty.
 * A node with an intact database pages none of them. */
bool inc_closed_before(const struct sim *s, struct inc *table, const struct inc *i, int64_t by);
void inc_free(struct inc *table);

/* Returns the deadline from + bound. Each fault that overlaps the wait restarts it when the fault
 * ends, except for faults on the links within a cluster. */
int64_t check_deadline(const struct sim *s, int64_t from, int64_t bound);
/* Time that mirrors need to reach all nodes, counted from the end of the last fault. */
#define CHECK_REPLICATION_MS (100 * MS_PER_S)
/* Returns the time by which a change made at time t has been replicated to all nodes. */
int64_t check_replicated_at(const struct sim *s, int64_t t);
bool check_fault_near(const struct sim *s, int64_t from, int64_t to);
/* Returns whether a fault affected the site's edges or their receiver in [from, to]. `kinds` is a
 * bit mask of MARK_FAULT_* values, or 0 for all kinds. */
bool check_site_fault(const struct sim *s, int site, int64_t from, int64_t to, unsigned kinds);
/* Returns whether a process, disk or clock fault affected the edge in [from, to]. */
bool check_edge_fault(const struct sim *s, int node, int64_t from, int64_t to);
/* Returns when the given life of the node stopped holding paging duty, which is when it was asked
 * to shut down or when it crashed. Returns INT64_MAX if it is still running. */
int64_t check_stopped_at(const struct sim *s, int node, unsigned life);
/* Returns whether the node is a global node or an edge of the site. */
bool check_concerns(const struct sim *s, int node, int site);
/* Returns the last time in [from, to] at which a global node or an edge of the site restarted with
 * a wrong clock, or 0 if none did. Such a node cannot tell how old its stored state is. An edge
 * treats firing alerts as resolved until Prometheus resends them, and then treats them as new. */
int64_t check_skewed_restart_at(const struct sim *s, int site, int64_t from, int64_t to);
/* Returns whether the page or notification reports the alert as firing. */
bool check_reports_firing(const struct h_page *p, const struct sim_alert *a);
/* Returns whether the global tier sent the page for a site that it cannot reach. I4 and I5 do not
 * apply to such pages. */
static inline bool check_is_site_silent(const struct h_page *p)
{
    return strcmp(p->duplicate, "site_silent") == 0;
}
/* Returns the time of the alert's next transition after the given one, or the end of the run if
 * there is none. */
int64_t check_episode_end(const struct sim *s, size_t transition);
/* Returns whether the node started with a wiped or rolled-back database in [from, to]. */
bool check_store_lost(const struct sim *s, int node, int64_t from, int64_t to);
/* Returns whether a message to one of the site's edges was lost or late in [from, to]. Each change
 * is gossiped only a few times, so one lost packet can leave an edge without it until the next full
 * state exchange. */
bool check_message_lost(const struct sim *s, int site, int64_t from, int64_t to);
