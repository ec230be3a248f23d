/* Tracks which alerts of an incident are suppressed, so that they hide no other alert (rule M9).
 *
 * Pages and answers leave out every suppressed alert. A bystander (see enum standing) also fills no
 * gap of the incident, so the other alerts resolve and reopen it as if they were alone.
 * lifecycle/suppressed_alerts.h applies the consequences. */
#pragma once

#include "global/core/cluster/sites/reported_alerts.h"

struct incident_standings {
    size_t firing[STANDINGS]; /* The number of reports in `holding` with each standing. */
    bool has_left_out;        /* A report has been suppressed. */
    bool had_only_bystanders; /* The incident was open at its last change, with no other alerts. */
    unsigned moved; /* The number of alerts that have moved on from the resolved incident. */
};

/* Returns whether the alert is suppressed now, apart from a wait for group_wait. */
bool standing_is_suppressed(const struct report *report);
void standing_set(const struct global *g, struct report *report, enum standing standing);
/* Sets the standing of a firing report that has just joined its incident. */
void standing_begin(const struct global *g, struct report *report);
/* Sets the standing again if a new firing has begun, because earlier firings do not count. */
void standing_follow_firing(const struct global *g, struct report *report);
/* Follows the suppression of a firing report. Returns whether its standing has changed. */
bool standing_update(const struct global *g, struct report *report);
/* Records what the rules in global.yml mean for a report in an incident. */
void standing_set_inhibition(const struct global *g, struct report *report, enum standing standing);

/* Returns whether every firing alert is suppressed, or inhibited by a rule in global.yml. */
bool incident_has_only_left_out(const struct incident *i);
/* Returns whether the incident has paged or has an alert that can page. A user who acts on it then
 * does not mean the alerts that have always been left out. */
bool incident_is_about_other_alerts(const struct incident *i);
/* Returns the number of firing reports that are not bystanders. */
size_t incident_involved_count(const struct incident *i);
/* Returns whether the incident has resolved by itself, and still has firing alerts. */
bool incident_holds_bystanders(const struct incident *i);
/* Returns when those alerts move to the next generation. */
int64_t incident_bystanders_move_mono(const struct global *g, const struct incident *i);
/* Returns the number of suppressed alerts that have outlasted a resolved incident. */
size_t incident_left_count(const struct incident *i);
/* Returns the number of affected sites, without those that have only suppressed alerts. */
size_t incident_unsuppressed_site_count(const struct incident *i);
