/* Applies shift changes to escalations that are in progress. A person who comes on call is paged
 * for the unacknowledged incidents that have already reached their schedule, and the pending
 * notification rules of the person who went off call are canceled.
 *
 * Each node watches the schedules itself, so a rotation, an override and a reload all count alike.
 * Nothing is stored, because a node that starts finds the latest change in the schedule. */
#pragma once

#include <stdint.h>

struct global;
struct incident;
struct shift_changes;

struct shift_changes *shift_changes_new(void);
void shift_changes_free(struct global *g);

/* Call this after the overrides or the configuration have changed. */
void shift_changes_recheck(struct global *g);
/* Detects shift changes and has the open incidents reviewed. Returns the next wake-up (mono). */
int64_t shift_changes_run(struct global *g);
/* Updates the incident's marks. Only people who came on call after since_wall_ms are paged. */
void shift_changes_apply(struct global *g, struct incident *i, int64_t since_wall_ms);
