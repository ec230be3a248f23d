/* The interface between outbox.c and the queues in which messages wait for their recipient's next
 * digest or for the provider's rate limit. Only those two files include this header.
 *
 * There is one queue for each recipient, integration and digest group. A queue that combines
 * messages has at most one request in flight, which carries all the messages that were waiting. Any
 * other queue releases its messages one at a time. Queues that wait for the same account take
 * turns, so a storm of messages to one person does not delay another person's page. */
#pragma once

#include "common/core/notify/outbox.h"

/* ---- outbox_queues.c ---- */

/* Adds a message that is ready to its queue. Returns false if it can be sent directly instead. */
bool outbox_enqueue(struct outbox *o, struct outbox_message *m, struct now now, struct out *out);
/* Removes a message from its queue, if any. Cancels the request if it carries no other message. */
void outbox_dequeue(struct outbox *o, struct outbox_message *m, struct out *out);
void outbox_queues_run(struct outbox *o, struct now now, struct out *out);
void outbox_queues_clear(struct outbox *o);

/* Returns whether `m` is a queue's own request, which no sender knows. */
bool outbox_is_queue_request(const struct outbox_message *m);
/* Sends the queue's request, which has been waiting for a send slot. */
void outbox_queue_resume(struct outbox *o, struct outbox_message *request, struct now now,
                         struct out *out);
/* Passes the result of the queue's request to each message that it carried. */
void outbox_queue_result(struct outbox *o, struct outbox_message *request, enum attempt_state state,
                         struct now now, struct out *out);

/* ---- outbox.c ---- */

/* Checks the sender's conditions again. If the message may not be sent now, removes it from its
 * queue and returns false. The message may then have been freed. */
bool outbox_prepare(struct outbox *o, struct outbox_message *m, struct now now, struct out *out);
/* Resets the message's arena and environment for a new try. */
void outbox_begin_try(struct outbox *o, struct outbox_message *m, struct now now);
void outbox_add_buttons(struct outbox *o, struct outbox_message *m, struct integration_call *call);
void outbox_send(struct outbox *o, struct outbox_message *m, struct now now, struct out *out);
void outbox_report_sent(struct outbox *o, struct outbox_message *m, struct out *out);
void outbox_report_result(struct outbox *o, struct outbox_message *m, enum attempt_state state,
                          struct now now, struct out *out);
