/* The alerts that hold an incident open, site by site: of a hundred thousand from hundreds of sites
 * most questions need one of each site, or those of one. */
#pragma once

#include "common/base/base.h"

struct incident;
struct member;
struct site;

void holding_set(struct incident *i, struct member *m, bool held);

const struct member *holding_at(const struct incident *i, const struct site *site); /* NULL: none */
const struct member *holding_next(const struct member *m); /* of its site; NULL: no more */
