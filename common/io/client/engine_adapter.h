/* Converts between the engine's send and delivery types and the client's headers and results. The
 * strings in a result are borrowed from the argument. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/client/client.h"

#define CLIENT_ENGINE_HEADERS_MAX (ENGINE_SEND_HEADERS_MAX + 1)

size_t client_headers_of(const struct engine_send *s, struct client_header *ret);
struct engine_delivery client_delivery_of(const struct client_result *r);
