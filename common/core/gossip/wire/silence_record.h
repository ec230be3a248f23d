/* Encodes and decodes MeshSilence, the silence record in Alertmanager's gossip and snapshots (see
 * docs/formats/alertmanager-records.md).
 *
 * An unmodified silence from Alertmanager 0.25 or later is encoded back to exactly the same bytes.
 * This matters because peers compare versions by update time, so two nodes must not hold different
 * bytes for the same version. Data that struct silence cannot represent is kept in
 * `preserved_fields`. That includes extra timestamp precision, unknown fields,
 * receiver_matcher_sets, and whether the matchers were only in the legacy field.
 *
 * Unknown fields inside matchers and timestamps are dropped, and annotations are sorted. As in
 * Alertmanager, a legacy comments list is converted to created_by and comment. */
#pragma once

#include "common/core/gossip/wire/protobuf.h"
#include "common/core/mute/silence.h"

#define SILENCE_RECORD_BYTES_MAX MIB(4)
#define SILENCE_RECORD_ANNOTATIONS_MAX 1024

/* Decodes a record for passing to silence_set_merge. Strings are borrowed from `record`, arrays are
 * allocated in the arena, and the matchers are not compiled. `base` is added to the offsets in
 * error messages. Returns -EINVAL if the record is malformed or exceeds a limit in silence.h. */
MUST_CHECK int silence_record_read(struct str record, size_t base, struct arena *a,
                                   struct silence *ret, struct err *err);
/* Appends the encoded record without a length prefix. The first matcher set is also written to the
 * legacy field, which is the only one that Alertmanager versions before 0.32 read. */
void silence_record_add(struct buf *b, const struct silence *s);
