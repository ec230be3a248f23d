/* Turns any JSON document into events with the templates in a sender's `mapping`. */
#pragma once

#include "edge/core/senders/protocols/protocol.h"

/* The `parse` function of protocol_json. */
MUST_CHECK int sender_mapping_parse(struct sender_request *q, const struct json_view *body);
