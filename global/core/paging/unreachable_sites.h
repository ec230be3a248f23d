/* Paging for sites that no global node can reach. The global tier cannot tell a network partition
 * from a power failure, so it cannot rely on the site's edges being on standby.
 *
 * A site is unreachable when this node has not heard it for a whole term of paging duty, and no
 * other live node has its duty. The last duty holder, or else the first live node by name, then
 * sends requested pages and notification rules that have started. Once the site is silent, that
 * node also continues the policy, until it has run one round of root's policy. */
#pragma once

#include "common/base/str.h"

#define SITE_SILENT_CAUSE "site_silent" /* the value of possible_duplicate in these pages */

struct global;
struct incident;
struct out;
struct site;
struct unreachable_sites;

struct unreachable_sites *unreachable_sites_new(void);
void unreachable_sites_free(struct global *g);

/* Updates the sites' state. Returns the next wake-up (mono). */
int64_t unreachable_run(struct global *g, struct out *out);
void unreachable_on_heard(struct global *g, struct site *site, struct out *out);

/* Returns whether the incident has unsuppressed alerts, and all of them at unreachable sites. */
bool incident_is_unreachable(const struct global *g, const struct incident *i);
/* Returns the node that pages such an incident. The name is lent. */
struct str unreachable_pager(const struct global *g, const struct incident *i);
/* Returns when the last of the incident's sites becomes silent, which may be in the past. */
int64_t unreachable_silent_mono(const struct incident *i);
/* Returns whether the incident's mirror must go to all sites, because its own sites cannot relay it
 * and a live node is not in the cluster. */
bool unreachable_needs_relay(const struct global *g, const struct incident *i);
