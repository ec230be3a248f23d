/* Sends the pages of a standby step, one to each integration of each receiver in the step. A page
 * waits up to OUTBOX_COMMIT_WAIT_MS for the step to be stored. It is then retried until it is
 * accepted or permanently rejected, the next step is taken, a peer's record brings news of the
 * incident, no alert needs a page anymore, or standby ends. */
#pragma once

#include "common/core/notify/outbox.h"

struct edge;
struct out;
struct standby;
struct standby_incident;

extern const struct outbox_kind standby_page_kind;

/* Sends the pages of the current step again, because the incident reopened after its resolved
 * notification. */
void standby_page_again(struct edge *e, struct standby *s, struct standby_incident *i,
                        struct now now, struct out *out);

/* Queues one page for each integration of each receiver in the incident's last step. */
void standby_page_all(struct edge *e, struct standby *s, struct standby_incident *i, struct now now,
                      struct out *out);
/* Cancels all pending pages of the incident. `out` is NULL at shutdown and while restoring from the
 * database. */
void standby_drop_pages(struct edge *e, struct standby *s, struct standby_incident *i,
                        struct out *out);
/* Cancels the incident's pending pages, except those with a request in flight. */
void standby_drop_unsent(struct edge *e, struct standby *s, struct standby_incident *i,
                         struct out *out);
/* Returns whether a page is in flight whose result the global nodes should learn before they get
 * paging duty. Returns false once standby has been inactive for STANDBY_HAND_OVER_MS. */
bool standby_is_sending(const struct standby *s, struct now now);
