/* Joins the episodes of a standby incident's alerts into firings (M1).
 *
 * An incident has one entry for each alert, which describes the alert's latest firing at this edge.
 * The entry outlasts its firing, so that a later firing with the same startsAt is not mistaken for
 * it. Only a review (alert_grouping.h) updates the entries. */
#pragma once

#include "common/base/map.h"
#include "common/base/now.h"
#include "common/core/escalation/firing_set.h"
#include "edge/core/standby/suppression.h"

struct alert;
struct edge;
struct spool_row;
struct standby_incident;

/* Limit on the entries of an incident that are stored or sent to peers, and on its ended entries.
 * Further alerts may be paged again. */
#define STANDBY_FIRINGS_MAX 5000

struct standby_firing {
    uint64_t fp;
    uint64_t epoch;       /* 0 if the spool has rejected the alert. */
    uint64_t first, last; /* Episodes. */
    int64_t first_starts_wall_ms, last_starts_wall_ms;
    int64_t previous_starts_wall_ms; /* The last startsAt of the previous firing, or 0. */
    int64_t since_mono_ms;
    int64_t resolved_mono_ms; /* When the current gap began, or 0. */
    bool seen;                /* The last review found the alert firing. */
    bool ended;
    bool expired;  /* The alert is resolved only because its sender stopped reporting it. */
    bool deferred; /* The incident's deferral has listed this firing or an earlier one. */

    bool suppressed, bystander;   /* See suppression.h. A resolved alert keeps its last values. */
    int64_t unsuppressed_wall_ms; /* When the last suppression ended, or 0. */
    /* When the alert stopped being a bystander or its separate answer ended, or STANDBY_LONG_AGO.
     */
    int64_t joined_mono_ms;

    bool covered;            /* An answer that is in effect covers the firing. */
    bool covered_separately; /* At the last review, an answer outside the facts held it. */
    bool returned;           /* Since the answer, the alert has had a gap that was not in doubt. */
    bool lapsed; /* The answer has stopped covering the alert, and never covers it again. */
    UT_hash_handle hh;
};

#define STANDBY_EACH_FIRING(incident, f) \
    for (struct standby_firing *f = (incident)->firings; f != NULL; f = f->hh.next)

static inline bool standby_firing_is_unanswered(const struct standby_firing *f)
{
    return !f->ended && !f->covered && !f->covered_separately;
}

struct standby_firing *standby_firing_find(const struct standby_incident *i, uint64_t fp);
/* Records that a review has found this episode firing. A row whose seq is 0 stands for an alert
 * that the spool has rejected. */
struct standby_firing *standby_firing_observe(const struct edge *e, struct standby_incident *i,
                                              const struct spool_row *row,
                                              enum standby_standing standing, struct now now);
/* Returns since when the firing counts for its incident. */
int64_t standby_firing_counts_since(const struct standby_firing *f);
/* Records the gaps of the alerts that the review has not found. If it found none but bystanders,
 * sets when the incident resolved and when its firings end. */
void standby_firings_review_gaps(const struct edge *e, struct standby_incident *i, struct now now);
void standby_firing_lapse(struct standby_incident *i, struct standby_firing *f);
void standby_firings_clear(struct standby_incident *i);

/* Returns the firing ID for the alert's latest startsAt. */
uint64_t standby_alert_firing_id(const struct edge *e, const struct alert *a);
struct firing standby_firing_identity(const struct edge *e, const struct standby_firing *f);
/* Returns whether the set lists an earlier firing of the alert, but not this one. */
bool standby_firing_is_later(const struct edge *e, const struct standby_firing *f,
                             const struct firing_set *set);

/* Writes and restores the JSON field "firings" of the incident's database row. */
void standby_firings_write(struct json_writer *w, const struct standby_incident *i);
void standby_firings_restore(struct standby_incident *i, const struct json_view *record,
                             struct now now);
