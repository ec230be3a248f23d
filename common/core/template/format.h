/* Formats template values the way Go's fmt and encoding/json packages do. */
#pragma once

#include "common/core/template/value.h"

/* Appends the output of an action, which is "<no value>" for a missing or nil value and the %v
 * format otherwise. */
void format_printed(struct buf *b, struct tv v);

/* Appends `v` in the %v format. A missing or nil value prints as "<nil>". */
void format_value(struct buf *b, struct tv v);

/* Appends the values like fmt.Sprint, which puts a space between two operands if neither is a
 * string. */
void format_print(struct buf *b, const struct tv *v, size_t n);
void format_println(struct buf *b, const struct tv *v, size_t n);
void format_printf(struct buf *b, struct str format, const struct tv *v, size_t n);

/* Appends the result of the value's Go String method. Returns false if its type has no such method.
 */
bool format_stringer(struct buf *b, struct tv v);

void format_float(struct buf *b, double v); /* Appends `v` in the %v format. */

/* Appends `v` as JSON, like Go's encoding/json. Returns false if it contains NaN or an infinity, or
 * is nested too deeply. */
MUST_CHECK bool format_json(struct buf *b, struct tv v);
