/* Defines a change to one database row. The core emits these changes and the I/O layer applies
 * them. The core defines the row kinds, and the I/O layer treats them as opaque numbers. */
#pragma once

#include "common/base/str.h"

#define ROW_KEY_MAX KIB(8)
#define ROW_VALUE_MAX MIB(16)

/* A set of row kinds is a 64-bit mask, so kinds from 64 upward are never in a set. */
#define ROW_KIND(kind) (UINT64_C(1) << (kind))

static inline bool row_kinds_have(uint64_t kinds, uint32_t kind)
{
    return kind < 64 && (kinds & ROW_KIND(kind)) != 0;
}

/* Sets or removes the row (kind, key). The operation is idempotent, because setting replaces the
 * whole value and removing a missing row is not an error. */
struct row_op {
    uint32_t kind;
    struct str key;   /* At most ROW_KEY_MAX bytes. Keys are compared bytewise. */
    struct str value; /* At most ROW_VALUE_MAX bytes. Ignored if `remove` is set. */
    bool remove;
};
