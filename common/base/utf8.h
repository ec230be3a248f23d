/* UTF-8 validation, decoding and quoting, compatible with Go. */
#pragma once

#include "common/base/buf.h"

/* Rejects overlong forms, surrogates and code points above U+10FFFF. */
bool utf8_valid(struct str s);
size_t utf8_valid_run(struct str s); /* Returns the length of the longest valid prefix. */

/* Decodes the first rune of s and returns its length in bytes, which is at least 1 unless s is
 * empty. An invalid byte decodes as U+FFFD with length 1. */
size_t utf8_decode(struct str s, uint32_t *ret_rune);
void utf8_encode(struct buf *b, uint32_t rune);
/* Returns the greatest length, up to max_bytes, at which s can be truncated without splitting a
 * rune. */
size_t utf8_truncated_length(struct str s, size_t max_bytes);
/* Returns the length in bytes of the first `n` code points, or of all of `s` if it has fewer. */
size_t runes_end(struct str s, size_t n);
/* Appends s, replacing each invalid byte with U+FFFD. */
void utf8_add_repaired(struct buf *b, struct str s);

bool utf8_printable(uint32_t rune); /* Equivalent to Go's strconv.IsPrint. */

/* Appends s in double quotes, like Go's strconv.Quote. Uses the escapes \a \b \f \n \r \t \v \\ and
 * \", writes other control characters and invalid bytes as \xNN, and writes non-printable runes as
 * \uNNNN or \UNNNNNNNN. */
void go_quote(struct buf *b, struct str s);
