/* Keeps suppressed alerts from affecting the other alerts of a standby incident (M9).
 *
 * Pages and answers leave out every suppressed alert. An alert that has been suppressed since it
 * joined the incident, or since the incident resolved, is also a bystander. A bystander does not
 * keep the incident open, and the end of its suppression counts as the start of a firing. */
#pragma once

#include "common/base/now.h"

struct spool_row;
struct standby;
struct standby_firing;
struct standby_incident;

enum standby_standing { STANDBY_UNSUPPRESSED, STANDBY_SUPPRESSED, STANDBY_BYSTANDER };

/* Returns false for an alert that only waits for group_wait. */
bool standby_row_is_suppressed(const struct spool_row *row);
/* Returns the standing of a firing alert that is suppressed. `f` is its entry, or NULL. */
enum standby_standing standby_suppressed_standing(const struct standby_incident *i,
                                                  const struct standby_firing *f,
                                                  const struct spool_row *row,
                                                  bool has_global_answer);
void standby_set_standing(struct standby_incident *i, struct standby_firing *f,
                          enum standby_standing standing, struct now now);
/* Makes the suppressed alerts bystanders if the last unsuppressed alert has resolved since the
 * previous review. Call it after the firing alerts are observed, and before their gaps are. */
void standby_leave_suppressed(struct standby_incident *i, struct now now);
/* Updates i->shows_bystanders, and schedules a review for its next change. */
void standby_show_bystanders(struct standby *s, struct standby_incident *i, struct now now);

/* M5: notes when a suppression of all unanswered firings begins or ends. */
void standby_review_pause(struct standby_incident *i, struct now now);
/* Returns the length of the current step's longest pause so far. */
int64_t standby_pause_ms(const struct standby_incident *i, struct now now);
