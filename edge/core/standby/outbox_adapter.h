/* Connects an outbox to the edge. In the callbacks of a struct outbox_kind, `engine` is the struct
 * edge, and a message's `config` is a struct edge_config. */
#pragma once

#include "common/core/notify/outbox.h"

extern const struct outbox_host edge_outbox_host;
