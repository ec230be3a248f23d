/* Compresses the text of a history block for storage in history.db. A stored body is either an LZ4
 * frame or plain text, which is the only form in schema 1. History lines are repetitive, so they
 * compress to about one seventh of their size. */
#pragma once

#include "common/base/buf.h"

#define HISTORY_TEXT_BYTES_MAX MIB(64)

/* Returns the body to store. It is either the compressed text, located in `room`, or `text` itself
 * if that is too large or does not shrink. */
struct str history_body_pack(struct str text, struct buf *room);
/* Replaces the content of `ret` with the uncompressed text. A damaged body yields an empty text. */
void history_body_unpack(struct str body, struct buf *ret);
