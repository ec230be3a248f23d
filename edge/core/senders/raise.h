/* Makes the alert table follow the records. */
#pragma once

#include "common/base/now.h"

struct edge;
struct out;
struct sender_entry;

/* Raises, updates or resolves the entry's alert. */
void sender_raise(struct edge *e, struct sender_entry *entry, struct now now, struct out *out);
/* Links the restored records to their alerts, and repairs the differences that a crash has left. */
void sender_raise_restored(struct edge *e, struct now now, struct out *out);
/* Retries the alerts that did not fit into the alert table or the spool, because their senders do
 * not repeat them. */
void sender_raise_review(struct edge *e, struct now now, struct out *out);
