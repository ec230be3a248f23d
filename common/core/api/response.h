/* Helpers for the handlers of tocsin's own API, at both tiers. */
#pragma once

#include "common/base/json/json_output.h"
#include "common/core/engine/engine.h"

/* Opens a response's object and writes the API version. Close it with json_finish. */
struct json_writer *response_begin(struct out *out);
/* Returns a reply with a JSON body, for a caller that adds headers or sends it later. */
struct engine_reply response_json(uint64_t request_id, int status, struct str body);
/* Does nothing if the reply has no room for another header. */
void response_add_header(struct engine_reply *reply, const char *name, struct str value);
/* Reads the "comment" of a request body into the arena of `out`. Responds with 400 and returns
 * false if the body is invalid, or if the comment does not have `min` to `max` bytes. */
bool request_read_comment(uint64_t request_id, struct str body, size_t min, size_t max,
                          struct str *ret, struct out *out);
