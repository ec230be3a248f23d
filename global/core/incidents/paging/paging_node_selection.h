/* Decides which global node pages an incident. Each node decides locally, without waiting for the
 * others. If their information differs, two nodes may both page, which is preferred to neither of
 * them paging. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct str;

enum pager {
    /* This node may not page, usually because it has no paging duty for any edge group where the
     * incident is firing. */
    PAGER_NONE,
    PAGER_OTHER, /* This node could page, but another node is preferred. */
    PAGER_SELF
};
/* Returns this node's role in paging the incident. Sets *ret_winner to the borrowed name of the
 * preferred node, or to "" if that node is unknown. */
enum pager escalate_pager(const struct global *g, const struct incident *i, struct str *ret_winner);
enum pager pager_role(const struct global *g, const struct incident *i);
/* Returns how many other nodes may take over a step from the preferred node before this node does.
 * Every node can page a system incident, so the nodes take turns. For other incidents it is 0. */
size_t pager_takeover_rank(const struct global *g, const struct incident *i);
/* Returns the name of a global node that appears to be down, or "". That node may only be
 * partitioned, in which case it does not receive acknowledgements and continues to page. */
struct str pager_unreachable_node(const struct global *g);
/* Returns whether this node may start sending a page now. This normally requires that enough
 * of its paging duty lease is left. */
bool escalate_may_send(const struct global *g, const struct incident *i);
/* Returns whether the preferred node is gone, or reports that it cannot send its step's pages. */
bool pager_is_absent(const struct global *g, const struct incident *i, struct str winner);
