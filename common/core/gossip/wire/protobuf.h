/* The subset of the Protocol Buffers wire format that Alertmanager's records use, which is varint,
 * fixed-width and length-delimited fields. Groups, which proto3 lacks, are rejected.
 *
 * The reader iterates over the fields of a borrowed buffer. It remembers its first error, with the
 * offset in the outermost message, and then stops, so callers only need to call pb_result once at
 * the end. It does not recurse, so the caller controls the nesting depth. Only pb_get_u64s
 * allocates memory. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"

enum pb_type { PB_VARINT = 0, PB_FIXED64 = 1, PB_BYTES = 2, PB_FIXED32 = 5 };

/* ---- reading ---- */

struct pb_error { /* The first decoding error. Must be zero-initialized. */
    const char *why;
    size_t at;
};

struct pb_reader {
    struct str bytes;
    size_t at;   /* Offset of the next byte to read. */
    size_t base; /* Offset of `bytes` in the outermost message. */
    struct pb_error *fault;
};

struct pb_field {
    uint32_t number;
    enum pb_type type;
    uint64_t value;   /* Value of a varint or fixed-width field. */
    struct str bytes; /* Contents of a PB_BYTES field. Points into the input. */
    struct str whole; /* The complete encoded field, including its tag. */
    size_t at;        /* Offset of the tag in the outermost message. */
    size_t bytes_at;  /* Offset of `bytes` in the outermost message. */
};

struct pb_reader pb_reader(struct str bytes, size_t base, struct pb_error *fault);
/* Returns a reader for the nested message in a PB_BYTES field. */
struct pb_reader pb_within(const struct pb_reader *r, const struct pb_field *f);

/* Reads the next field. Returns false at the end or on error. */
bool pb_next(struct pb_reader *r, struct pb_field *ret);
/* Records an error unless there already is one. `why` must be a static string. */
void pb_fail(struct pb_reader *r, size_t at, const char *why);
MUST_CHECK int pb_result(const struct pb_error *fault, const char *what, struct err *err);

/* Reads the next message from a sequence of length-prefixed messages. Returns false at the end.
 * Also returns false, and records an error, if the length is invalid or exceeds max_bytes, or if
 * the message is truncated. */
bool pb_next_delimited(struct pb_reader *r, size_t max_bytes, struct pb_field *ret);

/* These functions get a field's value. They return false if the field has another wire type, in
 * which case it should be treated as unknown, as Google's libraries do. Invalid UTF-8 records an
 * error but returns true. */
bool pb_get_text(struct pb_reader *r, const struct pb_field *f, struct str *ret);
bool pb_get_u64(const struct pb_field *f, uint64_t *ret);

struct pb_u64s {
    uint64_t *v; /* Allocated in the arena. */
    size_t n, cap;
};
/* Appends the values of a packed or unpacked repeated varint field to `list`. Records an error if
 * the list would exceed `max` values. */
bool pb_get_u64s(struct pb_reader *r, const struct pb_field *f, size_t max, struct arena *a,
                 struct pb_u64s *list);

/* ---- writing ---- */

/* The pb_put functions omit a field that has its default value, as proto3 does. The pb_add
 * functions always write the field. */
void pb_add_u64(struct buf *b, uint32_t number, uint64_t v);
void pb_put_u64(struct buf *b, uint32_t number, uint64_t v);
void pb_add_bytes(struct buf *b, uint32_t number, struct str bytes);
void pb_put_bytes(struct buf *b, uint32_t number, struct str bytes);
/* Writes a packed repeated field. */
void pb_put_u64s(struct buf *b, uint32_t number, const uint64_t *v, size_t n);

/* pb_open starts a nested message, and pb_close ends it. Everything written in between is the
 * message's content. A field number of 0 omits the tag, for writing a sequence of length-prefixed
 * messages. */
size_t pb_open(struct buf *b, uint32_t number);
void pb_close(struct buf *b, size_t opened);
