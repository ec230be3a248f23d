/* What each global node tells the others of itself: by which configuration it finds the owner of an
 * alert, and for which sites it has duty. A register like an incident's position (mirrors.h), under
 * the name GLOBAL_PEER_KEY, so it travels as those do. Released nodes tell nothing. */
#pragma once

#include "common/core/engine/engine.h"

#define GLOBAL_PEER_KEY "node"
#define GLOBAL_PEER_APART_MS \
    (10 * MS_PER_S) /* between two messages: at a start duty comes site by site \
                     */

struct global;
struct global_peer;
struct mirror_kind;

extern const struct mirror_kind node_status_mirror_kind;

/* Ours, when it has changed; the next wake-up. */
int64_t global_peers_send(struct global *g, struct out *out);
/* Has this node's status sent again, because something in it has changed. */
void global_peers_changed(struct global *g);

/* One that has told something, and is configured, becomes an incident when neither this node nor
 * any edge has heard it for silent_after. The next wake-up. */
int64_t global_peers_watch(struct global *g, struct out *out);
void global_peers_give_time(struct global *g); /* it was we who heard nobody */

/* Do all live nodes find owners as this one does? */
bool global_peers_agree(const struct global *g);
/* The next live node, after that one, that has duty for the site by its own word; NULL: none. */
const struct global_peer *global_peer_on_duty(const struct global *g, struct str site,
                                              const struct global_peer *after);
struct str global_peer_name(const struct global_peer *f);
/* The next one, after that one, that has duty for a site which this node does not hear. */
const struct global_peer *global_peer_apart(const struct global *g,
                                            const struct global_peer *after);
/* Does this node hear the site itself? Otherwise only the others know who has duty there. */
bool global_peers_share_site(const struct global *g, struct str site);
