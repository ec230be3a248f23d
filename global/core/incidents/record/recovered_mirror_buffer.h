/* Buffers this node's own mirrors from before its database was lost or restored from a backup. An
 * edge may return such a mirror before it has resent the alerts. The mirror then waits here until
 * its incident is recreated, so that the incident continues with its acks and its escalation
 * step. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;
struct recovery_buffer;

struct recovery_buffer *recovery_buffer_new(void);
void recovery_buffer_free(struct global *g);

/* Buffers a copy of the mirror called `name`. If there are two versions of a mirror, the one with
 * the greater `version` is kept. */
void recovery_buffer_add(struct global *g, struct str name, struct str body, int64_t version);
/* Merges and removes the buffered mirrors of an incident that has just been recreated. */
void recovery_buffer_replay(struct global *g, const struct incident *i, struct out *out);
typedef bool (*recovery_check_fn)(struct global *g, struct str id, struct str body,
                                  struct out *out);
/* Removes the entries with this prefix that pass the check. Returns how many of them are left. */
size_t recovery_buffer_sweep(struct global *g, struct str prefix, recovery_check_fn is_done,
                             struct out *out);
/* Empties the buffer once the node has run for a day, because the remaining incidents are not
 * expected to return. */
void recovery_buffer_purge(struct global *g);
