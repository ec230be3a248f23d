/* Provides the signing key of a single global node that has no `cluster.secret_file`.
 *
 * The node signs the mirrors that edges keep for it with this key, so that it can trust them after
 * it has lost its database. The key is therefore kept outside the database, in cluster-NODE.key
 * next to the configuration file. A second copy in the storage directory is included in every
 * backup. That copy takes precedence, because the data in a backup was signed with it. */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

/* Returns the key, generating it if neither copy exists, and writes it to each location that lacks
 * it. If no copy can be saved, logs a warning and returns "". Acks then do not survive the loss of
 * the database. */
struct str cluster_key(const char *config_file, const char *storage_path, const char *node,
                       struct arena *a);
