/* After a reconnect, notifies each team once about its open incidents that someone outside the team
 * acknowledged on standby. The acknowledgement has stopped the escalation, so the team might never
 * learn of them otherwise.
 *
 * The node with paging duty sends the notice. A timeline entry keeps other nodes and later runs
 * from repeating it. Like other notices, it is lost if the node fails before it is delivered. */
#pragma once

struct global;
struct out;
struct stream;

/* Call it after each heartbeat, once the acknowledgements have been applied. */
void standby_notify_teams(struct global *g, const struct stream *s, struct out *out);
