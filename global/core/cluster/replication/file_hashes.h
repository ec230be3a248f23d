/* Exchanges hashes of the configuration between the global nodes, and compares their team files and
 * user files. Each node publishes a hash of the active version of each file, and the errors of
 * rejected files. A file differs if a live node has another version or lacks it.
 *
 * The hashes are keyed with the cluster secret, because edges can read them.
 *
 * Only team files and user files affect the decisions of other modules. health/config_comparison.h
 * compares and reports the rest. */
#pragma once

#include "common/core/config/config_hashes.h"
#include "global/core/cluster/replication/mirror_kind.h"

struct config_file;
struct team;

extern const struct mirror_kind file_hashes_mirror_kind;

/* What another global node has published about a file. */
struct peer_file {
    /* The name of a config_file_state, or "missing", "unreachable" or "unknown". */
    struct str state;
    struct str error; /* Why the node rejected the file, or "". */
    bool differs;     /* The node's active version is not the one that is active here. */
};

/* The strings in the result are valid until the next mirror is merged. */
struct peer_file file_on_peer(const struct global *g, struct str node, const struct config_file *f);
/* Returns the hash of the file's active version that this node publishes, or 0 if there is none. */
uint64_t file_shown_hash(const struct global *g, const struct config_file *f);
/* Returns the keyed hashes of this node or another global node. They are all unknown if the node
 * has not published any. */
struct config_hashes node_config_hashes(const struct global *g, struct str node);

/* The nodes identify a file by a hash of its name. */
uint32_t config_file_id(struct str name);
#define FILE_VERSION_ABSENT UINT64_MAX
/* Sets *ret to a number that is equal for nodes with the same version of the file. Returns false if
 * the node is down, or if its hashes have another key. */
bool file_version_on(const struct global *g, struct str node, uint32_t id, uint64_t *ret);
/* Returns the ID of a differing file. `i` must be less than file_hashes_differing. */
uint32_t file_differing_at(const struct global *g, size_t i);
bool file_differs(const struct global *g, struct str name);
/* Returns whether the nodes agree on the file that configures the team and on the files above it,
 * not counting global.yml. `t` may be NULL. */
bool file_hashes_agree_for(const struct global *g, const struct team *t);
size_t file_hashes_differing(const struct global *g);
/* Returns a number that changes whenever the set of differing files does. */
uint64_t file_hashes_generation(const struct global *g);
