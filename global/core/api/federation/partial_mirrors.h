/* Reduces an abridged mirror (abridged_mirrors.h) to what one site needs. An acknowledgement and a
 * manual resolve list the edges and alerts of all sites, so sending them to every edge would cost
 * traffic quadratic in the number of sites.
 *
 * A partial mirror omits the entries that belong to other sites. An answer then covers less, so a
 * node that has only some of the parts may page again, but never misses a page. */
#pragma once

struct arena;
struct global;
struct mirror;
struct mirror_wire;
struct site;

/* Returns the part of `abridged`, the abridged form of `m`, for one site. The result is allocated
 * in the arena, or is `abridged` itself if that has nothing to omit. */
struct mirror_wire mirror_part_for_site(const struct global *g, struct mirror *m,
                                        struct mirror_wire abridged, const struct site *site,
                                        struct arena *a);
