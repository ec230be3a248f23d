/* Truncates strings to fit the limits of services, and adds an ellipsis as Alertmanager does. */
#pragma once

#include "common/base/arena.h"
#include "common/base/utf8.h"

/* Truncates `s` to at most `n` code points. A longer string becomes its first n - 1 code points and
 * "…", or its first `n` code points if `n` is 3 or less. An invalid byte counts as one code point,
 * and is replaced with U+FFFD in a truncated result. A string that fits is returned without
 * copying. If `ret_cut` is not NULL, it is set to whether `s` was truncated. */
struct str truncate_runes(struct str s, size_t n, struct arena *a, bool *ret_cut);

/* Truncates `s` to at most `n` bytes, including the three-byte "…", without splitting a code point.
 * If `n` is 2 or less, a truncated result consists of `n` dots. */
struct str truncate_bytes(struct str s, size_t n, struct arena *a, bool *ret_cut);
