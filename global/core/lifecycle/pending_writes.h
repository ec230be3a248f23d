/* What people do to incidents. It holds in memory at once, and is promised once it is on disk.
 * Should the disk refuse it, so is whoever did it, and an ack or a resolve is taken back: the
 * incident goes on paging. An unack stays: a page too many is better than one too few. While the
 * store fails nothing is begun. */
#pragma once

#include "common/core/engine/engine.h"

#define ACK_WAIT_MS 3000
#define ACKS_ASKED_MAX 1024 /* by other nodes at the same time; beyond, they have to answer 202 */

struct global;
struct incident;
struct pending_writes;

enum act_kind { ACT_ACK, ACT_UNACK, ACT_RESOLVE };

struct pending_writes *pending_writes_new(void);
void pending_writes_free(struct global *g);

/* False while the store fails: the request has been answered 503. */
bool act_may_begin(struct global *g, const struct engine_request *r, struct out *out);
/* Done in this step. An ack has its id, as its answer waits for more than the disk; the
 * others have the request that is answered 200 once they are stored. */
void act_note_ack(struct global *g, struct incident *i, struct str ack, struct out *out);
void act_note(struct global *g, struct incident *i, enum act_kind kind, uint64_t request_id,
              struct out *out);
bool act_is_unstored(const struct global *g, struct str ack);
/* What the disk has taken or refused by now. Before incidents are written: it changes them. */
void acts_step(struct global *g, struct out *out);
void acts_gone(struct global *g, uint64_t request_id); /* its client has left; what it did stays */

/* Acks whose answer waits: 200 promises that no later step fires, whichever node dies now. So the
 * ack must be durable on the node that pages, and the edges that grant it duty must have it, too:
 * the next one learns of it before it gets the duty. When another node pages, it is asked over the
 * cluster. What has not come true after ACK_WAIT_MS is answered 202: kept, and on its way. */

enum ack_outcome {
    ACK_HOLDS,
    ACK_IN_TRANSIT, /* kept here; the node that pages does not have it yet */
    ACK_REFUSED     /* the disk did not take it */
};
/* Answers who does not read JSON. incident may be NULL: it has gone meanwhile. */
typedef void (*ack_answer_fn)(struct global *g, uint64_t request_id, const struct incident *i,
                              enum ack_outcome outcome, struct out *out);

/* The user's ack has been taken in this step, or a while ago. answer NULL: as the API does. */
void ack_answer_later(struct global *g, uint64_t request_id, const struct incident *i,
                      struct str user, ack_answer_fn answer);
/* 200 {"effective":true}; or 202, with the node that pages. i may be NULL. */
void act_answer(struct global *g, uint64_t request_id, const struct incident *i, bool holds,
                struct out *out);
/* Answers what can be answered; the next wake-up, mono. */
int64_t waiting_acks_step(struct global *g, struct out *out);
/* The disk did not take it: 503 to all who wait for it. */
void waiting_acks_refuse(struct global *g, struct str ack, struct out *out);
size_t waiting_acks_count(const struct global *g);

/* Another node, which does not page, asks whether an ack that it took holds where the incident is
 * paged; the answer is global_cluster_answer_ack. And the answer to a question of ours. */
void incident_on_ack_asked(struct global *g, struct str node, struct str incident, struct str ack);
void incident_on_ack_holds(struct global *g, struct str incident, struct str ack);

/* Some stream has confirmed more directives: mirror_confirmed may have become true. */
void incident_on_confirmed(struct global *g, struct out *out);
