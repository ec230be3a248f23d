/* Packs a silence into a single allocation, which saves memory when there are up to 200,000
 * silences. */
#pragma once

#include "common/core/mute/silence.h"

/* Returns the buffer size that silence_pack needs, excluding the struct silence itself. */
size_t silence_pack_bytes(const struct silence *s);
/* Returns a deep copy whose arrays and NUL-terminated strings are stored in the given buffer, which
 * must be suitably aligned. Ownership of the regexes moves from `from` to the copy. */
struct silence silence_pack(struct silence *from, char *buffer);
