/* Locale-independent conversion between floating-point numbers and decimal text. Part of it is
 * implemented in C++, because C has no such functions. */
#pragma once

#include "common/base/buf.h"

/* Computes the shortest decimal digits that parse back to v, which must be finite. The magnitude of
 * v is 0.d1d2d3… × 10^*ret_point, and the sign is omitted. Zero is "0" with point 1. Returns the
 * number of digits, which is at most 17 and excludes trailing zeros. */
size_t float_digits(double v, char ret_digits[32], int *ret_point);

/* Formats digits from float_digits without an exponent, for example 0.001, 12.5 or 1200. */
void float_add_decimal(struct buf *b, const char *digits, size_t n, int point);
/* Formats a finite v as Go's encoding/json does, for example 1, 0.5, 1e+21 or 1e-7. */
void float_add_json(struct buf *b, double v);

/* Parses the whole string as a decimal ("1.5e3") or hexadecimal ("0x1p-2") number with an optional
 * sign. Also accepts Inf, Infinity and NaN, ignoring case. Returns false if the string is not a
 * number or is out of range. */
MUST_CHECK bool float_parse(struct str text, double *ret);
