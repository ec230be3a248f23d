/* Tries out overrides before they are saved, in order to warn about their effects and to suggest
 * substitutes for an absence. Nothing in this module affects who is paged. */
#pragma once

#include "common/base/json/json.h"
#include "global/core/oncall/overrides.h"

#define CANDIDATES_MAX 100

struct candidates { /* Has no duplicates. Users beyond the limit are omitted. */
    const struct person *v[CANDIDATES_MAX];
    size_t n;
    size_t in_rotation; /* Number of users at the start of the list who may be suggested. */
};

/* Returns the users in the schedule's layers, in the order of the configuration. */
struct candidates schedule_members(const struct schedule *s);

/* A draft is the schedules as they would be with up to OVERRIDE_GROUP_MAX more overrides. It is
 * allocated in the arena, and borrows the overrides. Their schedules and users must exist. */
struct draft *draft_new(const struct global *g, struct arena *a);
void draft_add(struct draft *d, const struct override *o);

/* Adds a warning, unless it is empty or a duplicate. */
void draft_warn(struct draft *d, struct str warning);
/* Warns if a user whom the added override puts on call is away or fills another step of the same
 * policy, if a shared shift loses a person, or if a clock change makes it miss a handoff. */
void draft_check_override(struct draft *d, const struct override *o);
/* Warns about each shift and policy step that would still page the absent user, and if a clock
 * change makes the absence miss a handoff. */
void draft_check_absence(struct draft *d, const struct override *absence);
void draft_put_warnings(const struct draft *d, struct json_writer *w);

/* Lists the shifts of `absence->instead_of` during the absence, sorted by start time, as overrides
 * without a user. A shift includes breaks that are shorter than SHIFT_BREAK_MS. Returns false if
 * the list is incomplete. */
bool draft_find_shifts(struct draft *d, const struct override *absence, struct override **ret,
                       size_t *ret_n);
/* Takes the result of draft_find_shifts. If the user would return for less than a day of a shift,
 * returns the end of that shift, and otherwise TIME_NEVER. */
int64_t draft_handoff_after(struct draft *d, const struct override *shifts, size_t n);
/* Returns the other users in the shift's schedule, followed by the members of its teams. Users who
 * are away during the shift are left out. */
struct candidates draft_candidates(struct draft *d, const struct override *shift);
/* Sets the shift's user and adds it to the draft, unless everyone in the rotation is away. It
 * prefers a user who causes no warning, then one without an adjacent shift, then one with the
 * fewest shifts in the draft, and then the most rested one. */
void draft_suggest(struct draft *d, struct override *shift, const struct candidates *c);
