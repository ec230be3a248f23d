/* The subset of MessagePack that memberlist uses, which is maps with short keys in the old
 * specification (one raw type for strings and bytes, and no bin, str8 or ext). The reader is more
 * lenient than the writer. It accepts bin and str8 as raw values, and signed encodings as numbers.
 *
 * The reader remembers its first error and then stops, so callers only need to check `why` once at
 * the end. It does not allocate memory or recurse. */
#pragma once

#include "common/base/buf.h"

#define MSGPACK_DEPTH_MAX 8       /* Maximum nesting depth of a skipped value. */
#define MSGPACK_ELEMENTS_MAX 1024 /* Maximum number of elements that one reader may skip. */

struct msgpack {
    struct str bytes;
    size_t at;
    size_t skipped;  /* Number of elements skipped so far, limited by MSGPACK_ELEMENTS_MAX. */
    const char *why; /* The first error, or NULL if there is none. */
    bool more;       /* True if the error is only that the input is incomplete. */
};

enum msgpack_kind {
    MSGPACK_NIL,
    MSGPACK_BOOL,     /* `number` is 0 or 1. */
    MSGPACK_NUMBER,   /* Nonnegative integer in `number`. */
    MSGPACK_NEGATIVE, /* Negative integer or float. The value is not decoded. */
    MSGPACK_RAW,      /* String or bytes in `raw`, whose pointer is never NULL. */
    MSGPACK_ARRAY,    /* Followed by `number` elements. */
    MSGPACK_MAP       /* Followed by `number` key-value pairs. */
};

struct msgpack_value {
    enum msgpack_kind kind;
    uint64_t number;
    struct str raw; /* Points into the input. */
};

struct msgpack msgpack_reader(struct str bytes);
/* Records an error unless there already is one. `why` must be a static string. */
void msgpack_fail(struct msgpack *m, const char *why);

/* Reads the next value. For an array or map, reads only its header. Returns false on error. */
bool msgpack_next(struct msgpack *m, struct msgpack_value *ret);
bool msgpack_skip(struct msgpack *m); /* Skips one value, including any nested values. */

void msgpack_add_map(struct buf *b, size_t pairs); /* Writes a map header for at most 15 pairs. */
/* Writes a raw value, or nil if text.p is NULL. */
void msgpack_add_raw(struct buf *b, struct str text);
void msgpack_add_number(struct buf *b, uint64_t v); /* Uses the shortest unsigned encoding. */
void msgpack_add_bool(struct buf *b, bool v);
