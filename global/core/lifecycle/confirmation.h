/* Decides when a user's change to an incident is answered, and what happens if it cannot be stored.
 * This module has no state of its own; its entries are in node/pending_writes.h.
 *
 * If the transaction fails, an acknowledgement or a resolve is undone, so the incident continues to
 * page. An unacknowledge and an action stay, because an extra page is better than a missed one.
 *
 * A 200 for an acknowledgement promises that no later step fires, whichever node fails (I4). So the
 * acknowledgement must be stored on the paging node, and the edges that grant that node paging duty
 * must have it too, because the next node learns of it from them. If another node pages, it is
 * asked over the cluster. A request that is not confirmed within ACK_WAIT_MS is answered with 202.
 */
#pragma once

#include "common/base/str.h"
#include "global/core/node/pending_writes.h"

#define ACK_WAIT_MS 3000
#define ACKS_ASKED_MAX 1024 /* by other nodes at the same time; beyond, they have to answer 202 */

struct deed;
struct global;
struct incident;
struct out;

/* Each of these records a change that was made in this step. An unacknowledge and a resolve are
 * answered as soon as they are stored. For an acknowledgement, see ack_answer_later. */
void confirmation_note_ack(struct global *g, struct incident *i, struct str ack, struct out *out);
void confirmation_note_unack(struct global *g, struct incident *i, uint64_t request_id,
                             struct out *out);
void confirmation_note_resolve(struct global *g, struct incident *i, uint64_t request_id,
                               struct out *out);

/* Answers who does not read JSON. incident may be NULL: it has gone meanwhile. */
typedef void (*ack_answer_fn)(struct global *g, uint64_t request_id, const struct incident *i,
                              enum write_outcome outcome, struct out *out);

/* The user's ack has been taken in this step, or a while ago. answer NULL: as the API does. */
void ack_answer_later(struct global *g, uint64_t request_id, const struct incident *i,
                      struct str user, ack_answer_fn answer);
/* Answers the request once the action is stored and has reached the paging node. */
void deed_answer_later(struct global *g, uint64_t request_id, const struct incident *i,
                       const struct deed *d);

/* Another node, which does not page, asks whether an ack that it took holds where the incident is
 * paged; the answer is global_cluster_answer_ack. And the answer to a question of ours. */
void incident_on_ack_asked(struct global *g, struct str node, struct str incident, struct str ack);
void incident_on_ack_holds(struct global *g, struct str incident, struct str ack);
