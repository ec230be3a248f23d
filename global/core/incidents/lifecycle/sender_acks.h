/* Acknowledges an incident once its senders have acknowledged all of its firing alerts, and ends
 * that acknowledgement at the next trigger. Every node derives the same result from the alerts. */
#pragma once

struct global;
struct incident;
struct out;

void sender_acks_review(struct global *g, struct incident *i, struct out *out);
