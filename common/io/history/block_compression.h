/* The text of a block as history.db has it: an LZ4 frame, or, from schema 1, the text itself. Lines
 * repeat each other, so that this is a seventh of them. */
#pragma once

#include "common/base/buf.h"

#define HISTORY_TEXT_BYTES_MAX MIB(64)

/* The body, which lies in `room` or is the text. */
struct str history_body_pack(struct str text, struct buf *room);
/* Replaces what `ret` has; a body that is damaged has no lines. */
void history_body_unpack(struct str body, struct buf *ret);
