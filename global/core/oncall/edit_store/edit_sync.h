/* Replicates the table of edits between the global nodes, in encrypted cluster messages. Each node
 * sends all its records to each peer, one batch at a time, whichever node saved them. Positions
 * count only for one pair of running processes, so a lost or restored database needs no special
 * case. See docs/formats/edits.md. */
#pragma once

#include "common/core/engine/engine.h"

/* This row exists once the database has been synchronized. */
#define EDIT_SYNC_ROW "edits-synchronized"
#define EDIT_SYNC_WAIT_MS (10 * MS_PER_S)

struct global;
struct metrics;

struct edit_sync *edit_sync_new(void);
void edit_sync_free(struct global *g);
void edit_sync_restore(struct global *g);
void edit_sync_start(struct global *g, struct out *out);
/* Returns false if the message is malformed. */
bool edit_sync_on_message(struct global *g, struct str node, struct str text, struct out *out);
/* Activates the edits that have changed since the last call. */
void edit_sync_activate(struct global *g, struct out *out);
/* Does the same, and sends the messages that are due. Returns the next wake-up time. */
int64_t edit_sync_run(struct global *g, struct out *out);

/* Returns false if editing is on, and this node may lack edits because its database is new or was
 * restored. That lasts until a peer has sent its edits. */
bool edits_are_synchronized(const struct global *g);
/* Returns whether the node has just started without them, and must not page yet. */
bool edits_are_awaited(const struct global *g);
/* Returns when the node will have lacked them for `wait_ms`, or TIME_NEVER if it has them. */
int64_t edits_overdue_mono_ms(const struct global *g, int64_t wait_ms);
/* Returns when a node that has started will have received the changes that it missed. */
int64_t edits_settled_mono_ms(const struct global *g);

/* Returns whether another node has stored this node's table up to the sequence number. */
bool edit_sync_has_stored(const struct global *g, struct str node, uint64_t sequence);
void edit_sync_metrics(const struct global *g, struct metrics *m);
