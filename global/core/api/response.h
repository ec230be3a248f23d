/* Builds the JSON object of an API response. */
#pragma once

#include "common/base/json/json.h"

struct global;
struct out;

struct body {
    struct buf b;
    struct json_writer w;
};

/* Opens the object and writes the API version. */
void body_begin(struct body *b);
/* Closes the object, sends it and releases the buffer. */
void body_reply(struct body *b, struct out *out, uint64_t request_id, int status);
/* Writes this node's name, and the names and URLs of all global nodes, so that a client can query
 * the other nodes too. */
void body_add_globals(struct json_writer *w, const struct global *g);
