#include "common/cli/lib/discovered_node.h"

/* The timeout is short, because the node may no longer exist. */
#define DISCOVERED_TIMEOUT_MS (5 * MS_PER_S)

struct str discovered_node_open(const struct cli_http *first, struct str url, struct cli_http *ret)
{
    *ret = *first;
    ret->timeout_ms = min_i64(first->timeout_ms, DISCOVERED_TIMEOUT_MS);
    ret->url = arena_str(first->arena, url).p;
    if (!cli_http_is_safe_url(first, url))
        return STR("its URL does not use HTTPS, so credentials cannot be sent to it safely");
    return STR_EMPTY;
}
