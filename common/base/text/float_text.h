/* Floating-point numbers to and from decimal text, the locale left out of it (a .cc file behind,
 * for C has no such functions). */
#pragma once

#include "common/base/buf.h"

/* The fewest decimal digits that read back as v, which is finite: 0.d1d2d3… × 10^*ret_point. Zero
 * is "0" with point 1. Returns how many digits (at most 17, no trailing zeros); the sign is left
 * out. */
size_t float_digits(double v, char ret_digits[32], int *ret_point);

/* Such digits without an exponent: 0.001, 12.5, 1200. */
void float_add_decimal(struct buf *b, const char *digits, size_t n, int point);
/* As Go's encoding/json writes v, which is finite: 1, 0.5, 1e+21, 1e-7. */
void float_add_json(struct buf *b, double v);

/* A whole decimal ("1.5e3") or hexadecimal ("0x1p-2") number with an optional sign; Inf, Infinity
 * and NaN in any case. False when it is none, or out of range. */
MUST_CHECK bool float_parse(struct str text, double *ret);
