/* Handles Twilio's status callbacks, which report whether a call or a text message was
 * delivered. */
#pragma once

#include "common/base/base.h"

struct engine_request;
struct global;
struct http_params;
struct out;

/* Handles the request and returns true if it is a status callback for a page. Otherwise returns
 * false without responding. The caller must have verified the signature, and passes the parsed
 * query and form body. */
bool twilio_status_handle(struct global *g, const struct engine_request *r,
                          const struct http_params *query, const struct http_params *form,
                          struct out *out);
