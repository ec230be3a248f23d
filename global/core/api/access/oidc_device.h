/* Single sign-on for `tocsinctl login`, with the device authorization flow (RFC 8628). The node
 * makes the requests to the provider, so the client needs neither a client secret nor the
 * provider's settings. The client gets the device code only in encrypted form. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

/* Begins a login, and responds with the code that the person must confirm at the provider. */
void oidc_device_post(struct global *g, const struct engine_request *r, struct out *out);
/* Responds with a session once the person has confirmed, and with 202 until then. */
void oidc_device_token_post(struct global *g, const struct engine_request *r, struct out *out);
