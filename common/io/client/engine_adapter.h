/* What the engine sends and hears, in the client's words. Texts are lent by the argument. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/client/client.h"

#define CLIENT_ENGINE_HEADERS_MAX (ENGINE_SEND_HEADERS_MAX + 1)

size_t client_headers_of(const struct engine_send *s, struct client_header *ret);
struct engine_delivery client_delivery_of(const struct client_result *r);
