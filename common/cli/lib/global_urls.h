/* Chooses the global node for a command, so that it also works while a node is down.
 *
 * The choice is made before the command's first request, because a change that one node may have
 * applied must not be repeated at another. If there is only one URL, no request is needed. */
#pragma once

#include "common/cli/lib/http_client.h"

/* Removes the first URL from a comma-separated list and returns it. A comma separates only if a
 * scheme follows it, because a password can contain commas. */
struct str global_urls_next(struct str *list);

/* Like cli_http_set_url, with the first URL in the list whose node is ready, or else the first URL.
 * The timeout and the TLS settings of *h must be set. */
MUST_CHECK int global_urls_choose(struct cli_http *h, struct str list, struct err *err);

/* If *h uses a saved session and its node is not ready, switches to another node of that session.
 * A node that is named on the command line is kept. */
void global_urls_choose_in_session(const struct cli_args *a, struct cli_http *h);
