/* A pull parser that reads JSON one value at a time without building objects. It is meant for large
 * bodies with a known structure. The trees are built with it, so all accept the same syntax.
 *
 * The reader records its first error in `fault` and then stops consuming input. From then on
 * json_reader_kind returns JSON_END, json_reader_more and json_reader_key return false, and strings
 * are empty. The caller therefore only needs to check `fault` once, at the end.
 *
 *     json_reader_open(&r);
 *     while (json_reader_more(&r))
 *         … read one value … */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"

#define JSON_DEPTH_MAX 16

/* The type of the next value. It is determined from the first character, so the value may still
 * turn out to be malformed. */
enum json_kind {
    JSON_END, /* No value follows, or the reader has already failed. */
    JSON_NULL,
    JSON_BOOL,
    JSON_NUMBER,
    JSON_STRING,
    JSON_ARRAY,
    JSON_OBJECT
};

struct json_reader {
    const char *at, *end;
    unsigned depth;
    bool just_opened;           /* True if an array or object has just been opened. */
    bool allow_lone_surrogates; /* Accept lone surrogates and decode them as U+FFFD, as Go does. */
    const char *fault;          /* Static error message, or NULL if no error has occurred. */
    struct buf text;            /* Decoded copy of the current string, if it contains escapes. */
};

/* The value of `fault` when the nesting exceeds JSON_DEPTH_MAX. */
extern const char json_too_deep[];

/* Initializes the reader. `text` must be valid UTF-8 and must outlive the reader. */
void json_reader_init(struct json_reader *r, struct str text, bool allow_lone_surrogates);
void json_reader_clear(struct json_reader *r);
void json_reader_fail(struct json_reader *r, const char *fault);

/* Returns the type of the next value. Consumes only the whitespace before it. */
enum json_kind json_reader_kind(struct json_reader *r);

/* Returns true if any input other than whitespace remains. */
bool json_reader_has_more(struct json_reader *r);

/* Enters the next value, which must be an array or an object. */
void json_reader_open(struct json_reader *r);
/* Returns true if the array has another element. Otherwise consumes the closing bracket and returns
 * false. */
MUST_CHECK bool json_reader_more(struct json_reader *r);
/* Reads the object's next key, or consumes the closing brace and returns false. The key is valid
 * until the next string is read. A NUL in a key is an error. */
MUST_CHECK bool json_reader_key(struct json_reader *r, struct str *ret);

/* Reads up to `max_pairs` object members whose key and value are both strings, with no escapes and
 * no surrounding whitespace. This is a fast path for machine-generated JSON, and can be called
 * wherever json_reader_key can. Stores keys and values alternately in `ret` and returns the number
 * of members. The caller reads any remaining members with the other functions. */
size_t json_reader_plain_pairs(struct json_reader *r, struct str *ret, size_t max_pairs);

/* Reads the next value, which must be a string, and returns it as valid UTF-8. The result points
 * into the input unless the string contains escapes. In that case it is a copy in the arena or, if
 * `a` is NULL, a copy that is valid until the next string is read. */
struct str json_reader_str(struct json_reader *r, struct arena *a);
/* Reads a number and returns its text, which points into the input. */
struct str json_reader_number(struct json_reader *r, bool *ret_is_integer);
bool json_reader_bool(struct json_reader *r);
/* Skips a value of any type, but still validates its syntax. */
void json_reader_skip(struct json_reader *r);

/* These functions read the next value if it has the expected type. They return false if the type is
 * wrong or a number does not fit. The input is then not in the expected format, and the caller
 * should stop reading it. */
MUST_CHECK bool json_reader_get_str(struct json_reader *r, struct arena *a, struct str *ret);
MUST_CHECK bool json_reader_get_i64(struct json_reader *r, int64_t *ret);
MUST_CHECK bool json_reader_get_u64(struct json_reader *r, uint64_t *ret);
MUST_CHECK bool json_reader_get_bool(struct json_reader *r, bool *ret);
