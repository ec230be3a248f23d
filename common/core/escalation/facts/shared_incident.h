/* The part of an incident that global nodes replicate to each other and to the edges: its owner,
 * its acknowledgements and the progress of its escalation. The records of individual pages are not
 * part of it, because only global nodes use them.
 *
 * The nested structures also have a few members that each node derives for itself, such as
 * monotonic times. The merge leaves those alone. */
#pragma once

#include "common/core/escalation/facts/fact.h"
#include "common/core/escalation/firing_set.h"
#include "common/core/escalation/position.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "common/core/model/cert_identity.h"

#define ACK_USER_MAX 128
/* At this limit, a revoked ack is dropped, or else the two oldest acks or snoozes are combined. */
#define INCIDENT_ACKS_MAX 64
#define MIRROR_COMMENT_MAX 200 /* Maximum bytes in a comment that is replicated to other nodes. */
/* Limit on the alerts that an incident's active acks list by hash. Further alerts may page again
 * after a database loss. */
#define ACK_ALERTS_MAX 100

/* Raises a counter or a flag to the value of the other copy, and evaluates to whether it has risen.
 */
#define RAISE(to, from) ((from) > (to) ? ((to) = (from), true) : false)

/* An Answer fact. */
struct ack {
    char id[33];
    char *user;
    char *comment; /* NULL if there is no comment. */
    int64_t at_wall_ms;
    int64_t at_mono_ms; /* Estimate of at_wall_ms on this node's monotonic clock. */
    /* Duration of a snooze, counted from the time of the ack, or 0 for a plain ack. */
    int64_t snooze_ms;
    /* M3: the snooze covered an unanswered firing, so it does not shorten earlier snoozes. */
    bool only_extends;
    bool revoked;
    bool outlived; /* The incident has resolved and reopened since the ack was given. */
    bool lapsed;   /* In addition, the resolved notification was due before it reopened. */
    bool by_user;  /* This node has seen `user` among the configured users. */
    /* The ack covers only `firings`. If false, for example because its mirror was shortened, it
     * covers the whole incident. */
    bool bounded;
    struct firing_set firings;
    bool lists_episodes;     /* If false, the ack has only `firings.rows` and `alerts`. */
    int64_t message_wall_ms; /* The `sent_wall_ms` of the answered message (messages.h), or 0. */
    unsigned gaps;           /* The number of the incident's gaps that preceded the ack. */
    unsigned run;            /* The run in which the ack was given. */
    /* The firing_alert_id of each covered alert. */
    struct {
        uint64_t *v;
        size_t n, cap;
    } alerts;
};

/* A set of the acks in one list is a mask of ack_bit. It is valid until an ack is removed. */
#define ACKS_ALL UINT64_MAX

/* The answers that cover a firing alert. They determine when the alert pages again. */
struct firing_answers {
    uint64_t acks; /* 0 if the alert is unanswered or is not firing. */
    bool is_suppressed;
};

struct answered_group {
    struct firing_answers by;
    size_t firings;
};

struct ack_list {
    FACT_LIST(FACT struct ack);
    /* The covered firing alerts, which each node derives. Without them, all acks end together. */
    struct {
        struct answered_group *v;
        size_t n, cap;
    } groups;
};

struct incident_owner {
    FACT uint64_t n; /* Number of owner changes. In a merge, the higher count wins. */
    FACT char by[IDENTITY_NAME_MAX + 1]; /* The ID of the last change. */
    /* The run that began when a user reassigned the incident to the team, or 0 if the
     * configuration chose the team. */
    FACT unsigned run;
    /* The assigned user after a reassignment within the team, or "". */
    FACT char user[129];
    /* The global_config.ownership_hash under which the owner was last determined. */
    uint64_t config_hash;
    bool linked; /* Other dedup keys are linked to this incident (see dedup_link). */
};

struct incident_new_alerts {
    size_t n; /* Number of firing reports that no ack covers. 0 if the incident has no ack. */
    int64_t since_mono_ms; /* When `n` became nonzero, or 0 if there are no uncovered alerts. */
    FACT unsigned rounds;  /* Number of runs that were started for uncovered alerts. */
    /* When the last run for uncovered alerts began, by the claiming node's clock. */
    FACT int64_t wall_ms;
    FACT int64_t mono_ms;         /* `wall_ms` converted to this node's monotonic clock. */
    FACT unsigned earlier_rounds; /* The part of `rounds` from before the spacing started again. */
    /* When this node last saw a new firing, or 0. It is stored, but not replicated. */
    FACT int64_t firing_wall_ms;
};

/* An acknowledgement has ended, so the policy must start again. */
struct incident_restart {
    unsigned run;   /* The restart is pending until `at.run` reaches this run. */
    unsigned again; /* The number of earlier restarts for the same run, which this one replaces. */
    char skip[ACK_USER_MAX + 1]; /* The user who unacknowledged, or "" after a timeout. */
    int64_t mono_ms;             /* When this node learned of the restart. */
};

/* The End facts, compacted to what decisions need. A gap is a time in which no alert was firing. */
struct incident_ends {
    unsigned gaps;       /* The number of gaps so far, without those that were in doubt. */
    unsigned notified;   /* The last gap during which the resolved notification was due, or 0. */
    unsigned before_run; /* The number of gaps that the latest step or request has followed. */
    struct stream_cursors rows; /* The rows up to the episodes that followed the gaps. */
    int64_t at_wall_ms;         /* When the last gap ended, for the timer of rule R6. */
};

/* The start times of the alerts that have reopened the incident, on the senders' clocks, or 0. */
struct incident_reopenings {
    int64_t last_wall_ms;
    /* The first and the last firing that began after the resolved notification was due. */
    int64_t first_flap_wall_ms, last_flap_wall_ms;
};

struct shared_incident {
    FACT char *FACT team_name;
    struct incident_owner owner;
    struct ack_list acks;
    struct incident_new_alerts new_alerts;
    FACT struct incident_restart restart;
    FACT struct incident_ends ends;
    FACT struct incident_reopenings reopenings;
    FACT struct position at;
    /* When the step was claimed, by the claiming node's clock, or 0. */
    FACT int64_t step_wall_ms;
    FACT unsigned empty_steps;   /* Consecutive steps up to this one that found no one on call. */
    FACT bool last_silent_round; /* This round of root's policy began at unreachable sites. */
    FACT bool low_urgency_step;  /* The step began while the incident had low urgency. */
    FACT unsigned rounds;        /* The highest round number so far, in either phase. */
    FACT struct stream_cursors notified_known; /* The rows for which people have been paged. */
    FACT unsigned severity_paged;              /* The highest severity that has been paged. */
    FACT uint64_t sites_paged;
    FACT bool page_accepted; /* A receiver has accepted a page for this generation. */
    FACT bool forced;        /* A user has resolved the incident while it was firing. */
};

/* The changes that may need an action from the caller of the merge. */
enum {
    SHARED_ACKS = 1,
    SHARED_RESTART = 2,
    SHARED_STEP = 4,
    SHARED_ACCEPTED = 8,
    SHARED_FORCED = 16,
    SHARED_REOPENINGS = 32,
    SHARED_ENDS = 64,
    SHARED_OWNER = 128,
    SHARED_PAGES = 256
};

/* Merges another copy into `s`, and returns the changes. It has no other effect. The merge is
 * commutative, associative and idempotent, apart from the order within lists. */
unsigned shared_incident_merge(struct shared_incident *s, const struct shared_incident *other);
/* Returns 0 if two copies have the same holder, and otherwise orders their reassignments. */
int shared_incident_holder_cmp(const struct shared_incident *a, const struct shared_incident *b);
/* Orders the steps of two copies, at both tiers. A merge keeps the later step. */
int shared_incident_step_cmp(const struct shared_incident *a, const struct shared_incident *b);
/* Initializes a zeroed structure. */
void shared_incident_init(struct shared_incident *s);
void shared_incident_clear(struct shared_incident *s);

/* Compares two acks by age, in the same way on all nodes. */
int ack_cmp(const struct ack *a, const struct ack *b);
/* Returns the newest ack, or NULL. A revoked ack counts only if no active ack is left. */
const struct ack *ack_list_last(const struct ack_list *l);
FACT struct ack *ack_list_find(const struct ack_list *l, struct str id);
uint64_t ack_bit(const struct ack_list *l, const struct ack *a);
/* M3: returns the snooze that applies to a firing that `acks` cover, or NULL if it is not snoozed.
 * The snooze may have passed its end. */
const struct ack *ack_list_snooze_of(const struct ack_list *l, uint64_t acks);
/* Returns the snooze that applies to a firing that all acks cover, or NULL. */
const struct ack *ack_list_snooze(const struct ack_list *l);
/* Returns the snooze that ends first among those of the unsuppressed firings, or NULL. If the acks
 * cover no such firing, it returns ack_list_snooze. */
const struct ack *ack_list_next_snooze(const struct ack_list *l);
/* Returns whether all of those firings are snoozed. */
bool ack_list_snoozes_all(const struct ack_list *l);
/* Returns whether any active ack is a snooze. */
bool ack_list_has_snooze(const struct ack_list *l);
bool ack_list_covers_unsuppressed(const struct ack_list *l);
/* Adds a firing alert to the groups if `change` is 1, or removes it if `change` is -1. */
void ack_list_count_firing(struct ack_list *l, struct firing_answers by, int change);
int64_t ack_snooze_end_mono(const struct ack *snooze);
bool ack_lists_alert(const struct ack *a, uint64_t hash);
void ack_clear(struct ack *a);
