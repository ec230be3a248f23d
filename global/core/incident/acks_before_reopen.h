/* Decides which acks predate the last resolution of an incident that is firing again. Such an ack
 * is marked `outlived` and lasts for only one more reopen_window (see
 * common/core/escalation/reopen.h and paging/escalate.c).
 *
 * The order in which this node receives updates is not enough to decide this. After a network
 * partition, one edge of a site may report both the resolution and the new firing before another
 * edge reports either. An ack from an edge may also arrive together with the new firing that it was
 * given for. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct member;

/* Marks the acks as outlived when the incident reopens after `gap_ms`, and as lapsed if the
 * resolved notification was due by then. Unless `m` is NULL, the acks that were given for its
 * current firing are exempt. Returns whether an active ack has become outlived. */
bool ack_reopen_after(const struct global *g, struct incident *i, const struct member *m,
                      int64_t gap_ms);
/* Applies the replicated reopenings, so that the result does not depend on which node saw a gap or
 * on when an ack arrived. */
void ack_reopen_apply_reopenings(const struct global *g, struct incident *i);
/* Returns whether the acks end immediately, because all of them have lapsed. */
bool ack_reopen_has_lapsed(const struct incident *i);
/* Returns whether the incident's acks will end unless a user acknowledges it again. */
bool ack_reopen_needs_renewal(const struct incident *i);
/* Handles a resolution that is reported late. If it shows that the incident was resolved before all
 * of its firing alerts began, marks the acks from before that pause as outlived. */
void ack_reopen_review(struct global *g, struct incident *i);
/* Treats the incident as reopened if its alerts have fired again while only the stale alerts of
 * unreachable sites kept it open. */
void ack_reopen_review_stale(struct global *g, struct incident *i);
