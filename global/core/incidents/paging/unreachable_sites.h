/* Decides which node pages for a site that no global node can reach, and records that node in the
 * site's streams. The global tier cannot distinguish a network partition from a power failure, so
 * it cannot rely on the site's edges being on standby.
 *
 * A site is unreachable when this node has received nothing from it for a whole term of paging
 * duty, and no other live node is in contact with it or has its duty. The last duty holder, or else
 * the first live node by name, then sends manually requested pages and continues notification rules
 * that have started. After `silent_after`, that node also continues the policy, until it has run
 * one round of the root team's policy.
 *
 * If a site has several edge groups, all of this applies to each group separately, because the
 * other groups know nothing about its alerts. */
#pragma once

#include "common/base/str.h"

/* The value of possible_duplicate in pages for an unreachable site. */
#define SITE_SILENT_CAUSE "site_silent"

struct global;
struct incident;
struct out;
struct stream;
struct unreachable_sites;

struct unreachable_sites *unreachable_sites_new(void);

/* Updates which sites are unreachable. Returns the monotonic time at which to call it again. */
int64_t unreachable_run(struct global *g, struct out *out);
void unreachable_on_contact(struct global *g, const struct stream *s, struct out *out);

/* Returns whether the incident has unsuppressed alerts and all of them are at unreachable sites. */
bool incident_is_unreachable(const struct global *g, const struct incident *i);
/* Returns the borrowed name of the node that pages the incident. Call it only if
 * incident_is_unreachable returns true. */
struct str unreachable_pager(const struct global *g, const struct incident *i);
/* Returns when the last of the incident's sites reaches `silent_after`. The time may be in the
 * past. */
int64_t unreachable_silent_mono(const struct incident *i);
/* Returns whether the incident's mirror must be sent to all sites. This is necessary if the
 * incident's own sites are unreachable and another live node can only be reached through edges, not
 * through the cluster. */
bool unreachable_needs_relay(const struct global *g, const struct incident *i);
