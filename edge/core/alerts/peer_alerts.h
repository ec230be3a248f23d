/* Encodes an alert for another edge, and merges such an alert into the alert table. Messages
 * between edges can be late or repeated, so a peer's alert never replaces a newer state. */
#pragma once

#include "common/base/buf.h"
#include "common/core/engine/engine.h"

struct alert;
struct edge;
struct out;

enum peer_alert_result {
    PEER_ALERT_INVALID,
    PEER_ALERT_IGNORED,
    PEER_ALERT_APPLIED,
    PEER_ALERT_OUTDATED /* The peer has missed the resolve that this edge has. */
};

void peer_alert_encode(struct buf *b, const struct edge *e, const struct alert *a, struct now now,
                       struct arena *scratch);
/* Sets *ret to this edge's alert with the same labels, or to NULL if it has none. */
enum peer_alert_result peer_alert_merge(struct edge *e, struct str bytes, struct now now,
                                        struct alert **ret, struct out *out);
/* Keeps a peer's alert firing for at least `for_ms`. */
void peer_alert_extend(struct edge *e, struct alert *a, int64_t for_ms, struct now now,
                       struct out *out);
/* Looks up where a restored alert's state came from, which only the spool remembers. */
void peer_alert_restore_origin(const struct edge *e, struct alert *a);
