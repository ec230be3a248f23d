/* Finds the gaps of an incident, in which none of its alerts was firing (rule M1).
 *
 * The incident keeps the union of its ended episodes, so the gaps do not depend on the order in
 * which reports arrive. A gap is closed once its consequences have been recorded
 * (firings/ends.h). */
#pragma once

#include "global/core/cluster/sites/episodes.h"

/* Beyond this number, the shortest gap is closed. */
#define ACTIVE_SPANS_MAX 8

struct incident;

struct incident_activity {
    struct time_span *v; /* Sorted and disjoint. */
    size_t n, cap;
    bool has_unrecorded_end; /* An open gap ends the firings, and is left to the paging node. */
    bool has_doubts;         /* The resolve of a report has been in doubt. */
    /* This node has opened the incident for an alert, and another node may know an earlier part. */
    bool may_lack_beginning;
    /* When the opening alert's previous episode ended, and when a mirror shows that the incident
     * did. */
    int64_t alert_ended_mono_ms, mirror_ended_mono_ms;
};

struct incident_gap {
    const struct report *ended_by; /* The alert that began to fire first, or NULL. */
    int64_t to_mono_ms;            /* When the incident began to fire again. */
    int64_t longest_ms;            /* The longest open gap, or 0 if there is none. */
    /* An unreachable site may have been firing, so the incident was not resolved. */
    bool is_partial;
};

void gaps_add_episode(struct incident *i, struct time_span episode);
/* Adds the ended episodes of a report that has changed, and updates the incident's reported end. */
void gaps_note_report(const struct global *g, struct incident *i, const struct report *report);
/* The time in which an incident is open for bystanders alone is no gap. Call this after its reports
 * have changed. */
void gaps_note_standings(const struct global *g, struct incident *i);
/* Adds an end that another node has reported, because this node may have missed a later episode. */
void gaps_note_remote_end(const struct global *g, struct incident *i, int64_t ended_wall_ms);
void gaps_close(struct incident *i, int64_t until_mono_ms);

/* Records that this node opens the incident for `report`, so that it has no gap so far. */
void gaps_begin(struct incident *i, const struct report *report);
/* Opens a gap between the given time and the episodes that are firing. */
void gaps_open_first(struct incident *i, int64_t ended_mono_ms);

/* Returns the open gaps before the alerts that are firing now. */
struct incident_gap gaps_find(const struct global *g, const struct incident *i);
/* Returns whether the resolved notification becomes due in a gap of this length. */
bool gap_ends_firings(const struct global *g, const struct incident *i, int64_t gap_ms);
/* Returns when the last alert of a resolved incident stopped firing. */
int64_t incident_idle_since_mono(const struct incident *i);
/* Returns until when the resolve of any alert is in doubt, which may be in the past. */
int64_t incident_doubt_until_mono(const struct global *g, const struct incident *i);
/* Returns whether the incident is resolved, but its firings have not ended. */
bool incident_is_in_gap(const struct global *g, const struct incident *i);

/* Returns when the last alert resolved, by its sender's clock if that is known. */
int64_t incident_end_wall_ms(const struct incident *i);
/* Returns for how long an outage delayed the news that resolved the incident. */
int64_t incident_end_backlog_ms(const struct incident *i);
