/* Connects to a node whose URL another node has reported. */
#pragma once

#include "common/cli/lib/http_client.h"

/* Sets up a client for `url` with the credentials of `first`, which is the client for the node that
 * reported the URL. Returns the reason why the client must not be used, or "". */
struct str discovered_node_open(const struct cli_http *first, struct str url, struct cli_http *ret);
