/* Decides which global node pages an incident, and whether another node may be paging it too. */
#pragma once

#include "common/base/base.h"

#define PAGE_TERM_MS 8000 /* that must be left of the term for a page to leave */

struct global;
struct incident;
struct str;

enum pager {
    PAGER_NONE,  /* no duty here for any live member: stale */
    PAGER_OTHER, /* duty here, but another node comes first */
    PAGER_SELF
};
/* ret_winner: the node that comes first, "" when unknown; lent. */
enum pager escalate_pager(const struct global *g, const struct incident *i, struct str *ret_winner);
/* May another node, which may not hear of this one's claims and acks, page it as well? */
bool escalate_is_paged_apart(const struct global *g, const struct incident *i);
/* Is there duty enough left to start a send now? */
bool escalate_may_send(const struct global *g, const struct incident *i);
bool pager_may_be_duplicated(const struct global *g, const struct incident *i);
bool pager_came_blind(const struct global *g, const struct incident *i, int64_t due_mono_ms);
