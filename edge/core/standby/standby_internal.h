/* The state of standby and of its incidents. Only the files in this directory, standby_api/ and
 * drill/, and their tests, include this header. */
#pragma once

#include "common/base/invariant.h"
#include "common/base/vec.h"
#include "common/core/escalation/decide/input.h"
#include "common/core/escalation/facts/record.h"
#include "common/core/escalation/standby_notes.h"
#include "common/core/model/ack_link_rate_limit.h"
#include "common/core/notify/digest_records.h"
#include "common/core/notify/outbox.h"
#include "edge/core/config/config.h"
#include "edge/core/spool/spool.h"
#include "edge/core/standby/alert_set.h"
#include "edge/core/standby/earlier_snoozes.h"
#include "edge/core/standby/firings.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/global_incident_snapshot.h"
#include "edge/core/standby/messages.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/roster/recipients.h"
#include "edge/core/standby/site_key_and_settings.h"
#include "edge/core/standby/text_reports.h"

struct edge;
struct standby_global_state;
struct standby_overflow;

/* Maximum number of incidents. Further alerts share one overflow incident. */
#define STANDBY_INCIDENTS_MAX 20000
/* When the last global node stops responding, standby begins no sooner than this. */
#define STANDBY_NO_RESPONSE_MS (10 * MS_PER_S)
/* How long a global node that has begun to respond has to get paging duty before the edges enter
 * standby anyway. */
#define STANDBY_DUTY_WAIT_MS (60 * MS_PER_S)
/* If a global node responds, standby begins no sooner than this after the last term expired. The
 * edges need this time because they take turns to grant paging duty. */
#define STANDBY_GRANT_WAIT_MS (15 * MS_PER_S)
/* How long another edge has to get its page accepted before this edge sends the page. */
#define STANDBY_TAKEOVER_MS (10 * MS_PER_S)
/* How long escalation pauses when a peer is about to grant paging duty. */
#define STANDBY_PAUSE_MS (3 * MS_PER_S)
/* Minimum time between the end of one pause and the start of the next. */
#define STANDBY_PAUSE_GAP_MS (10 * MS_PER_S)
/* How long the edge waits for records from its peers before it takes the first step. */
#define STANDBY_LISTEN_MS (2 * MS_PER_S)
#define STANDBY_REVIEW_MS MS_PER_S /* Minimum time between two reviews of all firing alerts. */
/* Prometheus resends every firing alert within this time. */
#define STANDBY_ALERT_RESEND_MS (2 * MS_PER_MIN)
/* The reopen_window that applies until a global node has sent its value. */
#define STANDBY_REOPEN_MS SPOOL_REOPEN_MS
/* How long records are kept after a global node has regained paging duty. */
#define STANDBY_RETENTION_MS MS_PER_H
/* Longest time that a page in flight can delay the grant of paging duty. */
#define STANDBY_HAND_OVER_MS (8 * MS_PER_S)
/* A monotonic time earlier than any real one, used for events that have not happened. */
#define STANDBY_LONG_AGO (INT64_MIN / 2)

/* What the last review found in an incident's firing alerts. */
struct standby_observation {
    size_t involved; /* The number of alerts other than bystanders (suppression.h). */
    size_t pageable; /* The number of alerts that are neither suppressed nor answered. */
    bool has_unsuppressed;
    bool has_continued;      /* A firing was already known. */
    bool has_steady;         /* Such a firing has had no gap since then, except in doubt. */
    bool has_covered;        /* An answer covers a firing. */
    bool has_covered_steady; /* Such a firing has had no gap since the answer, except in doubt. */
    bool coverage_grew;      /* The peers have not been sent all covered firings. */
    bool has_global_incident;
    bool due_before_lapse; /* A page was due while a global node may still have had paging duty. */
    bool acked_by_sender;
    /* Of the answers that are not among the facts, the one that ends first. */
    struct standby_separate_answer {
        bool exists, is_snooze;
        char by[sizeof(((struct standby_ack *)0)->by)];
        int64_t ends_mono_ms;
    } separate;
    int64_t unacked_mono_ms; /* When a sender's acknowledgement ended, or STANDBY_LONG_AGO. */
    int64_t forced_wall_ms;  /* When a user resolved one of the firings by force, or 0. */
    int64_t oldest_mono_ms, oldest_pageable_mono_ms; /* When the oldest of these firings began. */
    int64_t steady_mono_ms;          /* Since when an alert has been firing without a gap. */
    int64_t steady_pageable_mono_ms; /* The same for the pageable alerts. */
    int64_t due_mono_ms; /* When the global tier would page next for a pageable alert. */
};

#define STANDBY_NOTHING_SEEN \
    ((struct standby_observation){.unacked_mono_ms = STANDBY_LONG_AGO, \
                                  .oldest_mono_ms = TIME_NEVER, \
                                  .oldest_pageable_mono_ms = TIME_NEVER, \
                                  .steady_mono_ms = TIME_NEVER, \
                                  .steady_pageable_mono_ms = TIME_NEVER, \
                                  .due_mono_ms = TIME_NEVER})

struct standby_earlier_snooze {
    struct standby_ack ack;
    int64_t ends_mono_ms;
    struct standby_fingerprints alerts; /* Sorted. */
};

struct standby_incident {
    struct incident_facts facts;
    char *title;
    char global_id[STANDBY_ID_N + 1]; /* The incident's ID at the global tier, or "". */

    /* The firings (alert_grouping.h). */
    /* The unsuppressed firing alerts as of the last review, beginning with the pageable ones. */
    struct standby_fingerprints firing;
    struct standby_fingerprints suppressed; /* The other firing alerts. */
    struct standby_firing *firings;         /* Hash table by fingerprint. */
    bool firings_changed;                   /* The entries have changed since they were stored. */
    struct standby_observation seen;
    int64_t ready_mono_ms;    /* Like seen.due_mono_ms, but it does not move once it has passed. */
    int64_t pageable_mono_ms; /* Since when an alert has been pageable, or 0 if none is. */
    int64_t resolved_mono_ms; /* When the last alert resolved, or 0 while any alert is firing. */
    int64_t doubt_mono_ms;    /* Until when that resolve is in doubt. */
    int64_t ends_mono_ms;     /* When the resolved notification is due. */
    int64_t forced_wall_ms;   /* The time of the forced resolve, if facts.forced is set. */
    int64_t reopened_mono_ms; /* When the last gap ended, or the first alert fired. */
    bool has_fired;           /* False if the edge knows only bystanders or a peer's record. */
    /* Only bystanders are firing and the incident cannot reopen, so users see a new incident. */
    bool shows_bystanders;
    bool is_paused; /* The current step's firings have all been suppressed, answered or replaced. */
    bool flapping;  /* The incident has reopened after its resolved notification was due. */
    bool restored;  /* No alert has fired since the incident was restored from the database. */

    /* The timers (reconcile.h). */
    int64_t began_mono_ms;   /* When the current step began, or was taken over. */
    int64_t restart_mono_ms; /* When the answers last ended. */
    int64_t wake_mono_ms;
    struct standby_pause {
        struct now since;   /* When the run's firings were suppressed, or zero if they are not. */
        int64_t longest_ms; /* Of the current step's pauses that have ended. */
    } pause;
    struct only_unnamed only_unnamed; /* See messages.h. */

    /* The latest step and answer in their replicated form (record_store_merge.h). */
    struct standby_record r;
    /* The times in `r` on the monotonic clock. The last two are STANDBY_LONG_AGO if not set. */
    int64_t step_mono_ms, ack_mono_ms, covered_mono_ms;
    int64_t step_seen_mono_ms; /* When this edge took the last step or learned of it. */
    int64_t cutoff_mono_ms;    /* Steps taken up to this time belong to an earlier generation. */
    /* An older release gave r.ack or sent its message, so it covers the alerts that arrived until
     * covered_mono_ms. */
    bool covers_by_time;
    struct firing_set answered; /* The firings of the message that r.ack answered. */
    struct {
        struct standby_earlier_snooze *v;
        size_t n, cap;
    } snoozes; /* See earlier_snoozes.h. */
    /* Sorted fingerprints that peers have listed since the last review. */
    struct standby_fingerprints covered_at_peers;
    /* The firing IDs under which any edge of the site knows the covered firings. */
    struct standby_alert_set covered;
    struct standby_alert_set refired;  /* Covered firings that have had a gap since the answer. */
    struct standby_alert_set deferred; /* Alerts that a global node had already paged for. */
    int64_t deferred_until_mono_ms;    /* When that node's next step would be due. */
    unsigned deferral_sends; /* Number of times that the deferral has been sent to the peers. */
    /* Number of times that this version of the record has been sent to the peers. */
    unsigned record_sends;
    /* Bit mask of the global nodes that have confirmed this version of the record. */
    unsigned receipts;
    /* Bit mask of the global nodes to which a journal with this record is in flight. */
    unsigned in_flight;
    uint64_t txn; /* The database transaction that last wrote the record. */
    struct standby_notes notes;
    struct {
        struct standby_sent_page *v;
        size_t n, cap;
    } page_log; /* Log of the pages that this edge has sent, oldest first. */
    struct digest_records digests;
    struct standby_texts texts;
    TAILQ_HEAD(, standby_page) pages;
    TAILQ_HEAD(, page_record) page_records; /* The pages that await their results. */
    TAILQ_ENTRY(standby_incident) link;
    UT_hash_handle hh;
};

struct standby {
    bool started, on;
    bool by_link; /* The request being handled was authorized by the key in a page's link. */
    struct str link_digest;            /* The digest to which that key belongs, or "". */
    char key[STANDBY_SIGNATURE_N + 1]; /* The site key, or "" if no global node has sent one. */
    int64_t reopen_ms; /* An alert that fires again within this time reopens its incident. */
    bool global_responds; /* A global node is responding and could be granted paging duty. */
    int64_t responds_changed_mono_ms; /* When `global_responds` last changed. */
    int64_t begun_mono_ms;            /* When standby last began. */
    /* No step is taken before this time, because a peer is about to grant paging duty. */
    int64_t paused_until_mono_ms;
    int64_t ended_mono_ms;  /* When standby last ended. */
    int64_t lapsed_mono_ms; /* When the last term of paging duty expired before standby began. */
    /* When a global node regained paging duty after standby, or 0 if none has yet. */
    int64_t handback_mono_ms;
    /* Snapshot of the global tier's state, or NULL if no incident needs it. */
    struct standby_global_state *global_state;
    /* Hash table of the firing alerts that the full spool has rejected. It is kept for as long as
     * `global_state`. */
    struct standby_overflow *overflow;
    struct standby_followups followups;
    struct standby_incident *by_id;
    TAILQ_HEAD(, standby_incident) incidents; /* All incidents, oldest first. */
    /* The spool's highest sequence number at the last review. Set it to 0 to force a review. */
    uint64_t reviewed_high;
    int64_t review_mono_ms;   /* Earliest time for the next review. */
    int64_t acks_end_mono_ms; /* When the next answer or hold ends, which forces a review. */
    int64_t due_mono_ms;      /* When the next incident must be reconciled. */
    bool gossip_pending;      /* Some record or deferral is waiting to be sent to the peers. */
    /* Number of times that the peers were asked for their records since startup or since standby
     * last began. */
    unsigned sync_requests;
    int64_t resend_mono_ms; /* When to send the latest gossip message a second time. */
    /* Number of edges in the cluster, including this one, when it was last checked. */
    size_t peers_n;
    int64_t peer_replaced_mono_ms;
    bool peer_has_key; /* The last message from a peer had a signature, and no peer has left since.
                        */
    /* This edge has discarded a peer's acknowledgement because it had no key to verify it. */
    bool lacks_answers;
    bool had_peers; /* The cluster has had another edge since standby began. */
    struct link_rate_limit link_rate_limit; /* Rate limit for links with an invalid key. */
    struct outbox pages;
    struct pacer pacer;
    struct drill *drill; /* Owned by drill/drill.h. */
    struct rand rand;
    struct violations violations;
    struct {
        uint64_t acks, snoozes, notes, begun, steps, takeovers, forged;
        uint64_t links_rejected;
    } count;
};

/* Converts a wall time to monotonic time. The result is never in the future. */
static inline int64_t mono_of(int64_t wall_ms, struct now now)
{
    return now.mono_ms - max_i64(now.wall_ms - wall_ms, 0);
}

/* Returns the incident ID that users see. This is the global tier's ID if the incident has one, and
 * otherwise the standby ID. */
static inline const char *standby_display_id(const struct standby_incident *i)
{
    return i->global_id[0] != '\0' ? i->global_id : i->r.id;
}

/* Returns whether the incident has a step, an acknowledgement or a note, and therefore a database
 * row. */
static inline bool standby_has_record(const struct standby_incident *i)
{
    return i->r.steps > 0 || i->r.ack.id[0] != '\0' || i->notes.n > 0;
}

static inline bool standby_is_shown_as_open(const struct standby_incident *i)
{
    return i->resolved_mono_ms == 0 || i->shows_bystanders;
}

/* Returns whether an alert of the incident is firing or in a gap (M1). */
static inline bool standby_is_answerable(const struct standby_incident *i, struct now now)
{
    return standby_is_shown_as_open(i) || now.mono_ms < i->ends_mono_ms;
}

/* Returns the incident with this standby ID, or NULL if there is none. */
struct standby_incident *standby_find(const struct standby *s, struct str id);
/* Returns the open incident that has alerts of this global incident, or NULL. If it has alerts of
 * several, an earlier page or view may have shown any of their IDs. */
struct standby_incident *standby_find_by_global_id(const struct standby *s, struct str id,
                                                   struct now now);

/* Finds or creates an incident. If there are too many, returns the overflow incident instead. */
struct standby_incident *standby_add_incident(struct standby *s, struct str id, struct str title);

/* Returns when standby will begin if nothing changes until then. */
int64_t standby_begins_mono(const struct edge *e, const struct standby *s);
