/* Handles Twilio's status callbacks, which report whether a call or a text message was
 * delivered. */
#pragma once

#include "common/base/base.h"

struct engine_request;
struct global;
struct http_params;
struct out;

/* A request from Twilio, with its query and its form, if it is about a page that was sent: false if
 * it is not. */
bool phone_report(struct global *g, const struct engine_request *r, const struct http_params *query,
                  const struct http_params *form, struct out *out);
