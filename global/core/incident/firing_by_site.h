/* Indexes by site the members that hold an incident open. An incident can have 100,000 members from
 * hundreds of sites, but most queries need only one member per site, or the members of one site. */
#pragma once

#include "common/base/base.h"

struct incident;
struct member;
struct site;

void firing_index_set(struct incident *i, struct member *m, bool held);
/* Updates the incident's hashes. Call it after changing m->covered. */
void firing_index_rehash(struct incident *i, struct member *m);

/* Returns the site's first member that holds the incident open, or NULL if there is none. */
const struct member *firing_index_first(const struct incident *i, const struct site *site);
/* Returns the next member of the same site that holds the incident open, or NULL. */
const struct member *firing_index_next(const struct member *m);
/* Like firing_index_next, but skips the following members of m's edge group. Members are not sorted
 * by group, so a group can occur again later. */
const struct member *firing_index_next_group(const struct member *m);
