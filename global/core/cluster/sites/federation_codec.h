/* Helpers that the federation handlers share for parsing requests and writing responses. */
#pragma once

#include "common/base/json/json_fields.h"
#include "common/core/engine/engine.h"

struct global;
struct stream;
struct stream_position;

/* Parses the request body, which must be a JSON object with "v": 1, and returns the stream that it
 * names. *ret_body is allocated in the arena. If the request is rejected, sends the error response
 * and returns NULL. */
struct stream *wire_request(struct global *g, const struct engine_request *r, size_t bytes_max,
                            struct arena *a, const struct json_view **ret_body, struct out *out);
/* Responds with status 400 and the error's message. */
void wire_bad_request(struct global *g, const struct engine_request *r, const struct err *err,
                      struct out *out);

/* Writes the fields "epoch" and "cursor", and "live" if the stream has a live window. */
void wire_put_position(struct json_writer *w, const struct stream_position *at);

/* Finds a query parameter and returns its value in *ret without percent-decoding it. */
bool wire_query(struct str query, const char *name, struct str *ret);
struct str wire_str_or_empty(struct str s,
                             size_t max); /* Returns `s`, or "" if it is longer than `max`. */
