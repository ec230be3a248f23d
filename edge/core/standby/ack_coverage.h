/* Decides which alerts an acknowledgement covers, and when the acknowledgement times out. */
#pragma once

#include "common/base/now.h"

struct alert;
struct edge;
struct standby_incident;

bool standby_covers(struct standby_incident *i, const struct alert *a, int64_t since_mono_ms);
void standby_cover_all(const struct edge *e, struct standby_incident *i, struct now now);
void standby_uncover(struct standby_incident *i); /* no ack holds any more */
/* Returns when the record's acknowledgement times out, or TIME_NEVER. Each edge derives the timeout
 * from the record, which stays unchanged, so that a peer's copy cannot make it active again. */
int64_t standby_ack_ends_mono(const struct standby_incident *i);
/* Returns whether the acknowledgement has timed out and no edge has taken a step since. */
bool standby_is_restarting(const struct standby_incident *i);
