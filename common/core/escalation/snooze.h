/* A snooze is an acknowledgement with its own end. This module parses snooze requests and describes
 * snoozes, for both tiers and for tocsinctl.
 *
 * Both tiers apply the same rules to each firing (M3):
 *   - The end of its snooze replaces the policy's ack_timeout.
 *   - A later snooze can extend that end, and shortens it only if it covers nothing unanswered.
 *   - A plain acknowledgement before that end does not move it.
 *   - At that end, the other answers that cover the firing end too. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"
#include "common/base/json/json.h"

#define SNOOZE_MAX_MS (7 * MS_PER_DAY)
/* Shown in place of a user when the end of a snooze unacknowledges an incident. */
#define SNOOZE_ACTOR "snooze"
/* Part of every confirmation, because an alert that returns later pages before the announced end.
 */
#define SNOOZE_CAVEAT "The snooze ends if the incident resolves."

/* Checks the duration of a new snooze. */
MUST_CHECK int snooze_check_duration(int64_t ms, struct err *err);
/* Parses a request body that has either `duration` or `until`, and stores the snooze's duration
 * from `now_wall_ms` in *ret_ms. */
MUST_CHECK int snooze_parse_request(struct str body, int64_t now_wall_ms, int64_t *ret_ms,
                                    struct err *err);

/* Returns the text for timelines and notifications, such as "snoozed until END (COMMENT)". */
struct str snooze_describe(struct arena *a, struct str end, struct str comment);
/* Like snooze_describe, with the end in UTC. */
struct str snooze_describe_utc(struct arena *a, int64_t end_wall_ms, struct str comment);
