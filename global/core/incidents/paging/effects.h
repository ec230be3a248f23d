/* Records new facts together with their effects on this node: its outbox, its timers, the timeline,
 * the log and the metrics. */
#pragma once

#include "global/core/incidents/paging/decision.h"

struct escalation_counts {
    uint64_t claims, takeovers, terminal, new_alerts_runs, empty_rounds;
};

/* Records the result of a decide_* function, and returns whether the incident has changed. */
bool incident_record(struct global *g, struct incident *i, const struct new_facts *facts,
                     struct out *out);
/* Puts the incident before the first step of its team's policy. Within the same run, the recipients
 * so far are remembered. */
void incident_reset_position(struct global *g, struct incident *i, bool begins_run,
                             struct out *out);
/* Makes a new run due, because the answers have ended. It skips any first steps that page only the
 * user `skip`. */
void incident_restart_run(struct global *g, struct incident *i, struct str skip);
/* Starts the timers of a step that begins now. */
void incident_start_timers(const struct global *g, struct incident *i);

/* ---- answers that end for a reason outside the facts ---- */

/* The timeline key of an end at another service consists of this, the prefix of the IDs, a slash
 * and the usual key. */
#define FOREIGN_END_KEY "foreign/"

/* Revokes the acknowledgements whose ID starts with `prefix` and that were given before
 * `before_wall_ms`. Returns false if no active acknowledgement matches. */
bool incident_revoke_foreign_acks(struct global *g, struct incident *i, struct str prefix,
                                  int64_t before_wall_ms, struct str who, const char *why,
                                  struct out *out);
/* Revokes a set of answers (see ack_bit). As after a snooze, a new run begins for the firings that
 * are left without an answer. */
void incident_expire_acks(struct global *g, struct incident *i, uint64_t acks, struct str who,
                          const char *why, struct out *out);
/* Revokes a set of answers whose firings have ended or have another answer. */
void incident_end_unneeded_acks(struct global *g, struct incident *i, uint64_t acks);
/* Revokes an acknowledgement that could not be written to the database. The incident continues as
 * if the acknowledgement had never been given. */
void incident_drop_ack(struct global *g, struct incident *i, struct str id, struct out *out);
void incident_revoke_acks(struct global *g, struct incident *i, struct str who, const char *why,
                          struct out *out);
