/* Notifies the author of an edit that has lost to a concurrent one. The loss is a replicated
 * record, whose version becomes OVERRULED_NOTIFIED once a receiver has accepted the notice, so the
 * notice survives the failure of any node. */
#pragma once

#include "global/core/oncall/edit_store/edit_table.h"

#define OVERRULED_NOTIFIED 2

struct overruled_notices *overruled_notices_new(void);
/* Returns the next wake-up time. */
int64_t overruled_notices_run(struct global *g, struct out *out);
/* Iterates over the records of overruled edits, starting with `after` NULL, and sets their setting.
 */
struct stored_edit *overruled_next(const struct global *g, const struct stored_edit *after,
                                   struct edit_key *ret);
