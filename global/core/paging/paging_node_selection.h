/* Decides which global node pages an incident, and whether another node may be paging it too. Each
 * node decides locally, without waiting for the others. If their information differs, two nodes may
 * both page, which is preferred to neither of them paging. */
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
/* Returns whether another node may also be paging the incident without receiving this node's claims
 * and acknowledgements. */
bool pager_may_be_partitioned(const struct global *g, const struct incident *i);
/* Returns whether this node may start sending a page now. This normally requires that enough
 * of its paging duty lease is left. */
bool escalate_may_send(const struct global *g, const struct incident *i);
bool pager_may_be_duplicated(const struct global *g, const struct incident *i);
bool pager_may_have_missed_claim(const struct global *g, const struct incident *i,
                                 int64_t due_mono_ms);
/* Returns whether a live node has the incident open, and has paging duty for one of its sites that
 * this node cannot reach. */
bool pager_fires_at_remote_site(const struct global *g, const struct incident *i);
/* Returns whether such a node is escalating for new alerts that began a lap after all
 * acknowledgements. This node lacks those alerts, so the incident only appears to be acknowledged.
 */
bool pager_escalates_elsewhere(const struct global *g, const struct incident *i);
/* Returns whether the preferred node is gone, or reports that it cannot send its step's pages. */
bool pager_is_absent(const struct global *g, const struct incident *i, struct str winner);
/* Returns whether the resolved incident may have reopened on the other side of a partition. The
 * result is false after ten minutes, because the other side may have failed permanently. */
bool pager_may_miss_reopening(const struct global *g, const struct incident *i);
/* Returns the earliest time for this node to take the first step since the incident opened or
 * reopened, or 0. While a preferred node pages for other sites, this node waits briefly, because
 * the same alert may be arriving there. */
int64_t pager_first_step_mono(const struct global *g, const struct incident *i);
/* Returns the earliest time for a later step, or 0. After an outage, the grant of paging duty can
 * overtake the edges' backlog, which may resolve the incident. */
int64_t pager_backlog_mono(const struct global *g, const struct incident *i);
/* Returns whether the preferred node is running, but has not raised this low-urgency alarm. It may
 * not have read a changed file yet, for example. Paging in its place cannot cause a duplicate. */
bool pager_lacks_alarm(const struct global *g, const struct incident *i);
/* Returns whether the paging node runs an older release, which would never end a snooze. */
bool pager_ignores_snoozes(const struct global *g, struct str winner);
/* Returns whether the incident has firing alerts, and all of them come from silent edges. */
bool pager_has_only_stale_alerts(const struct incident *i);
