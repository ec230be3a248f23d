/* Defines an incident, which is the unit that people are paged for, and the functions that derive
 * its state.
 *
 * Alerts from all sites belong to the same incident if they have the same dedup key, which is a
 * hash of the owning team, the rule and the values of the rule's labels. The key of a per-site rule
 * includes the site, and that of a rule without deduplication also includes the alert (grouping.c).
 * Successive incidents with the same key are called generations.
 *
 *   opened ──▶ triggered ─────────────── ack ──────────────▶ acknowledged
 *               │      ▲                                      │       │
 *               │      └─ the ack ends, or a run begins ──────┘       │
 *               │         for new alerts                              │
 *               └─ no alert fires, or forced ──────▶ resolved ◀───────┘
 *
 * If an unsuppressed alert with the same key fires within reopen_window, a resolved incident
 * reopens. Its run and its acks continue, unless the resolved notification was due in the gap
 * (firings/ends.h). In that case, a new run begins at the first step for the unanswered firings.
 * After the window, or after a forced resolve, a new firing opens the next generation.
 *
 * The state is always derived from the incident's data, and transitions are never queued. An
 * incident resolves with its last unsuppressed alert (standing.h). It is acknowledged if it has an
 * ack that is not revoked, and either that ack has ended the current run or no new alerts are
 * firing (firings/ack_coverage.h). Rule R6 in docs/guarantees/rules.md lists when an ack ends.
 *
 * The escalation position (run, phase, round, step) is the latest claimed step that this node
 * knows. Phase 0 is the owning team's policy, and phase 1 is the root team's policy. The position,
 * the step pages and the acks are among the incident's facts, which are replicated in its mirror
 * (lifecycle/incident_mirror.c). `decide` derives what is due next from the facts, the alerts and
 * the policy (paging/reconcile.h). */
#pragma once

#include "common/base/heap.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/escalation/decide/input.h"
#include "common/core/escalation/facts/record.h"
#include "common/core/escalation/position.h"
#include "common/core/escalation/stale_state.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "common/core/notify/digest_records.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/archive.h"
#include "global/core/incidents/record/force_resolved_alerts.h"
#include "global/core/incidents/record/gaps.h"
#include "global/core/incidents/record/group_wait.h"
#include "global/core/incidents/record/multisite_throttle.h"
#include "global/core/incidents/record/site_lists.h"
#include "global/core/incidents/record/standing.h"
#include "global/core/incidents/record/timeline.h"

#define INCIDENT_ID_N 24
#define INCIDENT_NAMES_MAX 64

struct global;
struct inhibition_entry;
struct report;
struct rule;
struct system_alert;
struct team;

enum severity {
    SEVERITY_NONE = 0,
    SEVERITY_INFO,
    SEVERITY_WARNING,
    SEVERITY_ERROR,
    SEVERITY_CRITICAL
};

/* Whether the current step was claimed by another node, before a restart, or by this process. */
enum claim { CLAIM_OTHER, CLAIM_RESTORED, CLAIM_HERE };

/* Why a page may have been sent before (paging/duplicate_mark.h). */
enum doubt { DOUBT_NONE, DOUBT_TAKEOVER, DOUBT_RESTART, DOUBT_SPLIT };

/* The effect of the inhibition rules in global.yml. It is neither stored nor replicated. */
struct incident_inhibition {
    bool active;     /* The incident is inhibited. */
    bool has_alerts; /* A firing alert may be marked as inhibited. */
    bool has_waited; /* `wait_until_mono_ms` has been set since the incident opened or reopened. */
    /* The next step waits until this time for the first page of a source. 0 if it does not wait. */
    int64_t wait_until_mono_ms;
    int64_t source_mono_ms; /* When the incident last resolved as an active source, or 0. */
    bool was_source;        /* `source_mono_ms` is set. Unlike the other members, this is stored. */
    int64_t acked_mono_ms;  /* When the incident was last seen to be acknowledged. */
    int64_t released_mono_ms;       /* When the inhibition of an alert last ended. */
    struct inhibition_entry *entry; /* NULL if no rule concerns the incident. */
};

/* The timers for an attachment, for updates and for the outage alarm. They are not replicated, and
 * only the first three members are stored. */
struct incident_outage {
    int64_t cause_gone_wall_ms; /* Since when the cause has not qualified as a cause, or 0. */
    char *joined_site;          /* The site that joined the outage alarm last, or NULL. */
    int64_t joined_wall_ms;
    int64_t release_mono_ms;     /* When the attachment is released if that continues, or 0. */
    int64_t update_wall_ms;      /* The time of the newest update that is known to be sent. */
    int64_t next_update_mono_ms; /* The next update waits until this time. */
    bool has_waiting_update;
};

/* The fields after the facts are this node's own indexes, observations and timers. They are grouped
 * by the file that maintains them. */
struct incident {
    /* ---- the facts, which are read-only here (common/core/escalation/facts/record.h) ---- */
    struct incident_facts facts;

    /* ---- incidents/record/incident_table.c: identity, indexes and queues ---- */
    char id[INCIDENT_ID_N + 1];
    char dedup_key[DEDUP_KEY_N + 1];
    uint64_t generation;
    struct heap_node due; /* Entry in the heap `incidents.due`. */
    bool dirty; /* The row and the mirror must be written at the end of the engine step. */
    /* The incident is unchanged since it was restored at startup, so writing it can wait. */
    bool as_restored;
    /* dirty_link is in the `dirty` queue if `dirty` is set, and otherwise may be in the `restored`
     * queue. list_link is in the list of all incidents. */
    TAILQ_ENTRY(incident) dirty_link, list_link;
    UT_hash_handle hh;

    /* ---- incidents/record/archive.c ---- */
    struct archive_links archive;

    /* ---- incidents/record/incident.c: pointers into the configuration ---- */
    /* The owning team in the current configuration. If `team_name` is not configured, this is the
     * team that owns the incident's alerts, or else root. */
    const struct team *team;
    const struct rule *rule; /* NULL if `rule_name` is not configured and no alert is firing. */
    /* The most urgent of the rules that match the alerts now, or NULL if there are no alerts. */
    const struct rule *urgency_rule;

    /* ---- incidents/record/site_lists.c ---- */
    struct site_list sites;       /* The sites that have had a report in this generation. */
    struct site_list alert_sites; /* Read it with incident_alert_sites. */
    bool has_alert_sites;         /* A hub has reported an alert for another site. */

    /* ---- incidents/record/firing_by_site.c: the firing reports, indexed by site ---- */
    TAILQ_HEAD(, report) holding;   /* The reports that hold the incident open, grouped by site. */
    int64_t newest_episode_mono_ms; /* No episode in `holding` began after this time. */
    /* Hashes of the episodes in `holding`, and of those among them that an ack covers although they
     * began after their report joined. */
    uint64_t holding_hash, returned_hash;
    /* The reports in `holding` that no ack covers, ordered by `firing.steady_mono_ms`. */
    struct heap uncovered;
    const struct report *named_report; /* One of them that a page had named, or NULL. */
    struct {
        struct firing_site {
            const struct site *site;
            struct report *report;
        } * v;
        size_t n, cap;
    } firing_sites; /* The first report of each site in `holding`, sorted by site name. */

    /* ---- incidents/record/standing.c: the suppressed alerts ---- */
    struct incident_standings standings;

    /* ---- incidents/record/gaps.c: when the alerts were firing ---- */
    struct incident_activity activity;
    /* Site of the alert that resolved last, or NULL if the time of that resolution is unknown. */
    const struct site *ended_site;
    int64_t ended_wall_ms; /* When the last alert resolved, by the clock of that site's senders. */

    /* ---- incidents/record/group_wait.c ---- */
    struct group_wait group_wait;

    /* ---- firings/ends.c and firings/named_firings.c ---- */
    int64_t refired_mono_ms;       /* `ends.at_wall_ms` on this node's monotonic clock. */
    int64_t unnamed_since_mono_ms; /* Since when a firing has been in no page, or 0. */

    /* ---- firings/run_firings.c ---- */
    struct only_unnamed only_unnamed;
    size_t changes_since_search; /* `only_unnamed` may be outdated unless this is 0. */
    struct relapse relapse;
    struct steady_firing steady;

    /* ---- incidents/record/timeline.c and incidents/record/multisite_throttle.c ---- */
    struct timeline timeline;
    struct incident_throttle throttle;

    /* ---- paging/reconcile.c and its helpers: the timers and the claim of the step ---- */
    int64_t step_mono_ms; /* `step_wall_ms` converted to this node's monotonic clock. */
    /* When this node learned of the current step. Never derived from a wall clock. */
    int64_t step_received_mono_ms;
    /* When this node began to wait for another node to claim a step that is due, or 0 if it is not
     * waiting. */
    int64_t other_since_mono_ms;
    enum claim claim;
    enum doubt step_doubt;      /* Applies to the pages of a step that this process has claimed. */
    char *terminal;             /* Why the policy has no next step, or NULL if it has one. */
    int64_t suppressed_mono_ms; /* Since when the current step has been suppressed, or 0. */
    int64_t paused_wall_ms;     /* The same time for the database, or 0 if the run had finished. */
    int64_t pause_ms;           /* The length of the step's longest suppression that has ended. */
    int64_t resumed_mono_ms;    /* When an interruption of the current step ended, or 0. */

    bool review_later;          /* A page is left to another node for now. */
    int64_t left_since_mono_ms; /* Since when new facts have been left to another node, or 0. */

    /* ---- paging/pages.c ---- */
    TAILQ_HEAD(, page) pages;
    struct digest_records digests;

    /* ---- inhibition/inhibition.c ---- */
    struct incident_inhibition inhibition;

    /* ---- lifecycle/lifecycle.c: subject, reports and state ---- */
    char *rule_name, *title;
    struct system_alert *system; /* Owned. Set only for a system incident, which has no reports. */
    TAILQ_HEAD(, report) reports;
    size_t reports_n;
    int64_t opened_wall_ms, resolved_wall_ms;
    /* Start of the reopen window. It is monotonic so that a jump of the wall clock cannot split an
     * incident in two. */
    int64_t resolved_mono_ms;
    /* When the incident last reopened, or 0 if it has not. Restored incidents use the time of the
     * restart. */
    int64_t reopened_mono_ms;
    bool flapping; /* The incident has reopened after its resolved notification was due. */
    /* When this process opened or reopened the incident, or 0 if that happened before the process
     * started. */
    int64_t begun_mono_ms;

    /* ---- lifecycle/force_resolve.c and incidents/record/force_resolved_alerts.c ---- */
    /* The user who forced the resolve, and the user's comment. Each may be NULL. */
    char *forced_by, *forced_comment;
    struct forced_alerts forced_alerts;

    /* ---- lifecycle/recover_from_mirrors.c ---- */
    /* The incident was already resolved when this process recreated it from a mirror. */
    bool recovered;
    /* The incident was recovered only for the history, so no follow-ups are sent for it. */
    bool history_only;

    /* ---- lifecycle/recompute_incidents.c, incident_rows.c and incident_mirror.c ---- */
    /* Stamp of the last traversal that visited the incident, to avoid visiting it twice. */
    uint64_t reviewed;
    /* Hash of the stored row. Set it to 0 to force a write even if the row is unchanged. */
    uint64_t row_hash;
    /* The ack_timeout in the last mirror, so that a reload that changes it updates the edges. */
    int64_t mirrored_ack_timeout_ms;
    bool has_relayed;         /* The last mirror has an alert for a node that has lost its site. */
    struct standby_hold hold; /* The hold in the last mirror. */

    /* ---- causes/ ---- */
    struct incident_outage outage;

    /* ---- standby/journal_timeline.c ---- */
    struct {
        char **v;
        size_t n, cap;
    } known_as; /* Other IDs that edges on standby have used for this incident in their pages. */
};

/* Computes an incident ID, which is the same on all nodes. `dedup_key` must be DEDUP_KEY_N bytes
 * long. */
void incident_make_id(char ret[INCIDENT_ID_N + 1], struct str dedup_key, uint64_t generation);
/* Returns the ID, borrowed from the incident, or "" if `i` is NULL. */
struct str incident_id(const struct incident *i);
/* Returns whether the incident is in the acknowledged state, in which its policy does not page. */
bool incident_acked(const struct incident *i);
/* Returns whether the incident has an ack that is not revoked. It may still be paging for alerts
 * that the ack does not cover. */
bool incident_has_ack(const struct incident *i);
/* Returns whether the last recorded step is the `wait` step of the team's policy. */
bool incident_is_at_wait_step(const struct incident *i);
/* Returns the deepest team that both teams are in or below. */
const struct team *team_common_ancestor(const struct team *a, const struct team *b);
/* Returns "triggered", "acknowledged" or "resolved". */
const char *incident_state(const struct incident *i);
/* Returns the highest severity among the firing reports that are not suppressed. For a system
 * incident, returns the severity of its alert. */
unsigned incident_severity(const struct global *g, const struct incident *i);
unsigned severity_of(struct str label);
const char *severity_name(unsigned severity);

/* Looks up the incident's team and rule by name in the current configuration, and updates `team`
 * and `rule`. */
void incident_bind(struct global *g, struct incident *i);
void incident_log(const struct incident *i, struct out *out, const char *cause);

/* Adds to `k` the rows that this node has received from each stream that has a report in the
 * incident. A report's own row is added separately if it has overtaken earlier rows of its
 * stream. */
void incident_snapshot_cursors(const struct incident *i, struct stream_cursors *k);

/* Records that a step or a forced resolve is about all those rows. */
void incident_record_known_rows(struct incident *i);
/* Returns the firings that the steps so far were about. The set borrows from the incident. */
struct firing_set incident_stepped_firings(const struct incident *i);

/* Returns the team that should own the incident under the current configuration, or NULL if no
 * alert is firing. The current owner keeps the incident as long as it owns any firing alert.
 * Otherwise the result is the team that owns all firing alerts, or the nearest common ancestor of
 * their teams. */
const struct team *incident_expected_owner(const struct global *g, const struct incident *i);
