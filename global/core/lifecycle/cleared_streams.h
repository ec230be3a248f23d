/* Lets a node that has lost contact with an edge learn from another node that the edge's alerts
 * have resolved. An incident's mirror lists this node's position in each stream whose site has no
 * firing alert left. Every report up to that position has therefore ended. */
#pragma once

struct global;
struct incident;
struct json_view;
struct json_writer;
struct out;

void cleared_streams_write(struct json_writer *w, const struct global *g, const struct incident *i);
void cleared_streams_apply(struct global *g, struct incident *i, const struct json_view *mirror,
                           struct out *out);
