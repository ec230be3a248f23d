/* Receives button presses through Slack's Socket Mode. Each node keeps one connection, and has a
 * second one only while it replaces the first. See docs/internals/slack-socket-mode.md. */
#pragma once

#include "common/core/engine/engine.h"

struct findings;
struct global;
struct metrics;
struct slack_socket;

struct slack_socket *slack_socket_new(void); /* The result needs only free(). */

/* Opens and closes connections, and returns the next wake-up time (mono). */
int64_t slack_socket_run(struct global *g, struct out *out);
/* Returns false if the delivery does not belong to this module. */
bool slack_socket_on_delivered(struct global *g, const struct engine_delivery *d, struct out *out);

/* Adds a finding if this node has lost its connection, or cannot replace it. */
void slack_socket_findings(const struct global *g, struct findings *f);
void slack_socket_metrics(const struct global *g, struct metrics *m);
