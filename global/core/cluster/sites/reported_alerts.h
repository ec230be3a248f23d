/* Owns the table of reports. A report is the latest state of one alert according to one stream, and
 * is identified by (site, fingerprint, stream). Only that stream writes it. Updates are ordered by
 * (epoch, seq), so replayed and reordered rows have no effect.
 *
 * A firing report holds its incident open unless it is released, which stale_reports.h decides.
 *
 * Resolved reports are kept until the incident code deletes them together with their incident, or
 * earlier if their own retention ends or the table fills up. Resolved reports without an incident
 * are kept for REPORT_ORPHAN_MS. Tombstones are kept longer (report_tombstones.h). */
#pragma once

#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/escalation/facts/shared_incident.h"
#include "common/core/model/labels.h"
#include "global/core/cluster/sites/episodes.h"
#include "global/core/cluster/sites/stream_site_tables.h"

#define REPORT_LABELS_MAX 64
#define REPORT_NAME_MAX 128     /* Maximum bytes in the name of a label or annotation. */
#define REPORT_LABEL_MAX KIB(1) /* Maximum bytes in a label value. */
#define REPORT_ANNOTATION_MAX KIB(4)
#define REPORT_REASON_MAX 128 /* Maximum bytes in `reason` and in `suppressed`. */
#define REPORT_URL_MAX KIB(2)
#define REPORT_ORPHAN_MS MS_PER_H
/* Within this time, an edge expires any alert that no sender repeats. */
#define REPORT_CATCH_UP_MS (6 * MS_PER_MIN)

struct global;
struct incident;
struct report_table;

/* The contents of a row. When the state is part of a report, the strings are in its `texts`. */
struct report_state {
    uint64_t epoch, seq, episode;
    struct str suppressed; /* Cause of the suppression, or "" if the alert is not suppressed. */
    struct str reason;
    struct labels labels; /* The `site` label is the certificate's site, unless `via_hub` is set. */
    struct labels annotations;
    struct str generator_url;
    int64_t starts_wall_ms, ends_wall_ms; /* As reported by the edge, for display. */
    int64_t first_seen_wall_ms;
    uint64_t transitions;
    /* When the silence or time interval in `suppressed` ends, or 0 if the edge did not report it.
     */
    int64_t suppressed_until_wall_ms;
    bool firing;
    bool is_copy;  /* The edge has received the alert from a peer, not from its sender. */
    bool in_doubt; /* The resolve is in doubt (rule M1). */
    bool via_hub;  /* The alert is about another site than the one that reports it (R18). */

    /* These two members are set only between report_row_read and report_row_set_site. */
    struct labels sent_labels;
    struct str for_site;

    /* The following members are valid only while the row is being applied. The edge has measured
     * the times, and each is -1 if the row lacks it. See docs/formats/federation.md. */
    int64_t age_ms, resolved_age_ms, gap_ms;
    uint64_t first_episode;
    bool gap_in_doubt, new_firing;
    /* A peer has relayed the row, so the rows of the alert's earlier episodes may never arrive. */
    bool is_relayed;
    int64_t ended_elsewhere_wall_ms; /* When the firing ended according to that peer, or 0. */
};

/* How long a firing has waited for a page. It belongs to health/safety_net.c, and is not stored. */
struct page_wait {
    uint64_t cause;       /* A hash of the firing, its incident and the holder. */
    int64_t step_wall_ms; /* Identifies the incident's step when the wait began. */
    int64_t waited_ms, allowed_ms;
};

/* What a suppression means for a report's incident (M9). The values are stored. */
enum standing {
    STANDING_UNSUPPRESSED, /* This includes an alert that waits for group_wait. */
    STANDING_SUPPRESSED,   /* The incident has been about the firing, whose run is paused. */
    /* The firing has been suppressed since it joined the incident, or since the incident resolved.
     */
    STANDING_BYSTANDER,
    STANDINGS
};

/* It belongs to incidents/record/standing.c. A resolved report keeps its last values. */
struct report_suppression {
    enum standing standing;
    /* What the rules in global.yml mean for pages and answers. They never resolve an incident. */
    enum standing inhibition;
    bool spans_gap;        /* The incident has been resolved during the report's last episode. */
    int64_t ended_wall_ms; /* When the last suppression ended, or 0. */
};

struct report {
    struct stream *stream; /* Determines the report's site. */
    uint64_t fp;
    uint64_t alert_id; /* The firing_alert_id of the site and `fp`, which never change. */
    struct report_state s;
    struct report_texts *texts;
    struct report_firing firing;
    struct report_suppression suppression;
    struct page_wait page_wait;
    /* When this firing ended according to another edge or global node, or 0. It is not stored. */
    int64_t ended_elsewhere_wall_ms;
    int64_t end_learned_wall_ms; /* When this node learned of that. */
    uint64_t ended_by_seq; /* Another node has claimed that a row up to this one ends it, or 0. */
    /* Until when a silence at another edge matches the alert, while its own edge is disconnected.
     */
    int64_t peer_silence_ends_mono_ms;
    /* Another edge has resolved the alert for any reason, and this edge has sent nothing since. */
    bool doubted;
    bool edge_suppressed; /* A suppression at the site applies. See stale_reports.h. */
    bool follows_copy;    /* That suppression is an edge's copy of a global silence. */
    bool holds_open;      /* The report is firing, and is not released. */
    bool was_audible;     /* The alert was firing and not suppressed at its last change. */
    /* Value of the node's change counter at the report's last change. Orders changes without
     * relying on a clock. */
    uint64_t changed_order;
    int64_t changed_wall_ms; /* Time of the last change, for display. */
    /* When this node first received the episode, or 0 if that was before the process started. */
    int64_t opened_mono_ms;
    int64_t stopped_mono_ms; /* When the alert stopped firing without being suppressed, or 0. */

    struct incident *incident; /* The report's incident, or NULL. Set by the incident code. */
    const char *incident_id; /* Borrowed from `incident`, and valid only while `incident` is set. */
    bool silenced;           /* A global silence matches the alert. See silences/silences.h. */
    /* The edge reports a silence that is presumably its copy of the matching global silence. */
    bool silenced_by_copy;
    /* The edge reports its copy of a global silence, but only `silenced` counts. The copy may come
     * from another site, or be for the team from which the incident was reassigned. */
    bool ignores_copy;
    struct episode_id joined; /* The episode with which the report first joined its incident. */
    struct firing_answers answers; /* How the groups of the incident's acks count it. */
    bool covered;                  /* An ack of the incident covers this alert. */
    bool new_alerts;               /* The report is counted in its incident's new_alerts.n. */
    /* The report was carried over from the previous incident, and another edge had already reported
     * its alert as resolved. Only the report's own edge has not reported that yet. */
    bool carried_over;
    /* The number of the incident's gaps when the alert last stopped firing. */
    unsigned gaps;
    /* The times of the previous firing if it was resolved explicitly, or 0. They are not stored. */
    int64_t previous_starts_wall_ms, previous_ends_wall_ms;
    TAILQ_ENTRY(report) incident_link; /* Managed by the incident code. */
    /* Incident id read from the database, or NULL. Only set until incident_start has run. */
    char *restored_incident;

    TAILQ_ENTRY(report) stream_link;
    TAILQ_ENTRY(report) orphan_link;
    int64_t orphan_mono_ms; /* When the report entered the orphan list, or -1 if it is not in it. */
    TAILQ_ENTRY(report) ended_link;
    TAILQ_ENTRY(report) link; /* Entry in the list of all reports. */
    /* Links the report into its incident's `holding` list while `held` is set. Managed by the
     * incident code. */
    TAILQ_ENTRY(report) holding_link;
    struct heap_node uncovered; /* Entry in its incident's heap of the same name. */
    bool held;
    bool ended; /* The report is in the list of resolved reports, through `ended_link`. */
    bool counts_as_returned; /* `episode_hash` is part of the incident's `returned_hash`. */
    uint64_t episode_hash;   /* The report's part of its incident's `holding_hash`. */
};

/* An iterator over all reports that can be resumed in a later engine step. It stays valid if its
 * next report is deleted. */
struct report_cursor {
    struct report *next;
    TAILQ_ENTRY(report_cursor) link;
};

struct report_table *report_table_new(void);
void report_table_free(struct global *g);

struct report *report_find(const struct stream *s, uint64_t fp);
/* Iterates over the reports of the same alert from all streams of its site, including `report`
 * itself, in the order of the streams. Pass NULL as `after` to start. */
struct report *report_next_of_alert(const struct report *report, const struct report *after);
/* Iterates over all reports in the order in which they were created. */
struct report *report_first(const struct global *g);
struct report *report_next(const struct report *report);
/* Registers the cursor and positions it at the first report. */
void report_cursor_init(struct global *g, struct report_cursor *c);
void report_cursor_clear(struct global *g, struct report_cursor *c);
size_t report_count(const struct global *g);
/* Returns a number that increases whenever a row is applied or reports_note_change is called. */
uint64_t reports_version(const struct global *g);
void reports_note_change(struct global *g);
/* Returns the first report in the eviction queue, which holds the resolved reports, or NULL. */
struct report *report_first_resolved(const struct global *g);
/* Moves a resolved report to the end of the eviction queue. */
void report_requeue_resolved(struct global *g, struct report *report);

/* Copies a row into its report, notifies the incident code and stores the report. Returns false and
 * leaves the report unchanged if the row is not newer. The caller must have checked the limits. */
bool report_apply(struct global *g, struct stream *s, uint64_t fp, const struct report_state *row,
                  struct out *out);

/* Returns whether this node has received every row that the stream's edge had written at its last
 * heartbeat. */
bool stream_is_fully_received(const struct stream *s);
/* Returns a report from a live stream of the same site in which the same alert has resolved at or
 * after the start time of `report`, or NULL. Ignores the reason `timeout`, because an alert that
 * timed out at one edge may still be firing at the others. */
const struct report *report_resolved_elsewhere(const struct report *report);
/* Returns whether an earlier stream of the same site also holds the report's alert open, so that
 * lists can show each alert once per site. If `of` is not NULL, only reports of that incident
 * count. */
bool report_is_duplicate(const struct report *report, const struct incident *of);
/* Returns whether any edge of the site reports the same alert as firing. In that case the resolved
 * `report` is still needed, because it may release the firing report. */
bool report_is_firing_elsewhere(const struct report *report);
/* Returns whether the report is firing and its stream is silent. */
bool report_stale(const struct report *report);
/* Returns the alert's start time, or the time at which its edge first saw it if the start time is
 * in the future. */
int64_t report_start_wall_ms(const struct report *report);
/* Returns whether the alert comes from a sender that posts each event once (edge/core/senders). */
bool report_is_from_sender(const struct report *report);
/* Returns whether such a sender's resolve_after has ended the alert. */
bool row_is_expired_event(const struct report_state *row);
/* Returns whether the end applies to all edges of the group. Any other timeout may only mean that
 * the sender cannot reach this edge. */
bool row_end_is_conclusive(const struct report_state *row);
/* Returns whether the alert is suppressed by its edge or by a global silence, in which case it does
 * not page. */
static inline bool report_suppressed(const struct report *report)
{
    return report->silenced || (report->edge_suppressed && !report->ignores_copy);
}

static inline bool report_is_inhibited(const struct report *report)
{
    return report->suppression.inhibition != STANDING_UNSUPPRESSED;
}

/* Returns whether the alert may begin or continue a run. */
static inline bool report_is_pageable(const struct report *report)
{
    return !report_suppressed(report) && !report_is_inhibited(report);
}

/* Unlike report_suppressed, this is false during group_wait, and keeps its value after the alert
 * has resolved. */
static inline bool report_has_suppressed_standing(const struct report *report)
{
    return report->suppression.standing != STANDING_UNSUPPRESSED;
}

/* Returns whether pages and answers leave the alert out (M9). */
static inline bool report_is_left_out(const struct report *report)
{
    return report_has_suppressed_standing(report) || report_is_inhibited(report);
}

static inline bool report_is_bystander(const struct report *report)
{
    return report->suppression.standing == STANDING_BYSTANDER;
}

static inline bool report_was_always_left_out(const struct report *report)
{
    return report_is_bystander(report) || report->suppression.inhibition == STANDING_BYSTANDER;
}

/* Returns the cause of the suppression that the edge has reported, or "" if it has ended. */
static inline struct str report_edge_cause(const struct report *report)
{
    return report_suppressed(report) ? report->s.suppressed : STR_EMPTY;
}

/* Returns whether the report's own edge names its copy of a global silence as the suppression. */
bool report_cites_copy(const struct report *report);

static inline void report_set_silenced(struct report *report, bool silenced)
{
    report->silenced = silenced;
    report->silenced_by_copy =
        (silenced || report->silenced_by_copy) && str_starts(report->s.suppressed, STR("silence:"));
}

/* Returns the site that the alert is about, which is its `site` label. The string is borrowed from
 * the report. */
struct str report_site(const struct report *report);

static inline struct str report_reporting_site(const struct report *report)
{
    return str_from(report->stream->site->name);
}

/* Stores the report. Call it after changing report->incident outside an event handler. */
void report_put(const struct global *g, struct report *report, struct out *out);
/* Frees a resolved report and deletes its row. The incident code calls this when it purges
 * reports. */
void report_delete(struct global *g, struct report *report, struct out *out);
/* Moves a firing report to another stream of its site, which must not have a report for the alert.
 * The report's epoch becomes 0, so any row from the new stream replaces it. */
void report_move(struct global *g, struct report *report, struct stream *to, struct out *out);

bool report_restore(struct global *g, const struct row_op *row, struct arena *a);
void report_table_start(struct global *g);

void reports_on_heard(struct global *g, struct stream *s, bool was_silent, struct out *out);
void reports_on_silent_stream(struct global *g, struct stream *s, struct out *out);
/* Deletes expired orphan reports. Returns the next wake-up time. */
int64_t report_table_tick(struct global *g, struct out *out);
