/* Ends that are owed after a restart although the notification log's rows do not say so: the alert
 * has ended while the message that it fires was under way, or before that message's entry was on
 * disk. Each is a row of its own, in the transaction of the end; it goes with the next row of the
 * entry, which says it, too. */
#pragma once

#include "common/core/engine/engine.h"

struct owed_ends;

struct owed_ends *owed_ends_new(uint32_t row_kind); /* the log's: keys begin as the entry's */
void owed_ends_free(struct owed_ends *o);

void owed_ends_add(struct owed_ends *o, struct str key, uint64_t alert_hash, struct out *out);
/* Of this entry nothing is owed but what its row says. */
void owed_ends_over(struct owed_ends *o, struct str key, struct out *out);

/* There is such a row. */
void owed_ends_restore(struct owed_ends *o, struct str key, uint64_t alert_hash);
void owed_ends_put_again(struct owed_ends *o, struct out *out); /* the store has lost rows */
