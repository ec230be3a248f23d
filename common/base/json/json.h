/* JSON parsing and writing.
 *
 * The parser builds json-c objects. It is strict: it validates UTF-8, limits the nesting depth and
 * consumes the whole input. It uses json_reader.h because json-c's parser is slower and accepts
 * invalid JSON even in strict mode. The writer streams its output into a buffer. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/base/json/json_reader.h"
#include "common/base/kv.h"

#include <json-c/json.h>

struct json_opt {
    /* Replace invalid UTF-8 and lone surrogates with U+FFFD, as Go does, instead of failing. */
    bool repair_utf8;
    bool ignore_trailing; /* Ignore data after the first value, as Alertmanager's API does. */
    /* Maximum number of values at all levels, or 0 for no limit. An empty object takes about 800
     * bytes of memory, so the length of the text is no sufficient limit. */
    size_t values_max;
};

/* Parses JSON strictly according to RFC 8259, except that \u0000 in a key is an error because
 * json-c's keys are NUL-terminated. If a key is repeated, the last value wins. Returns -E2BIG if
 * the nesting is too deep, -EILSEQ for invalid UTF-8, -EFBIG if the input is too long, and -EINVAL
 * for any other error.
 *
 * The caller releases *ret with json_object_put. For a JSON null, the result is 0 and *ret is
 * NULL. */
MUST_CHECK int json_parse(struct str text, struct json_opt opt, struct json_object **ret,
                          struct err *err);
MUST_CHECK int json_parse_object(struct str text, struct json_object **ret, struct err *err);
/* Returns the value as compact, NUL-terminated JSON text, which the value owns. */
struct str json_plain_text(struct json_object *o);

/* These functions let other parsers report the same errors as json_parse. json_check_text validates
 * the length and encoding before parsing, and json_fault converts a reader's fault to an error. */
MUST_CHECK int json_check_text(struct str text, struct err *err);
MUST_CHECK int json_fault(const struct json_reader *r, const char *text, struct err *err);

/* Looks up a key, ignoring ASCII case. An exact match takes precedence, and otherwise the last
 * match wins. Returns a borrowed value, or NULL if the key is missing, its value is null, or o is
 * not an object. */
struct json_object *json_find_nocase(struct json_object *o, const char *key);

/* Typed lookups in an object. If the key is missing or null, they return 0 and leave *ret
 * unchanged, so initialize *ret to the default. A value of the wrong type gives -EINVAL with a
 * message that names the key. Strings are borrowed from the object. An integer that does not fit
 * gives -ERANGE. INT64_MIN and UINT64_MAX also give -ERANGE, because json-c clamps out-of-range
 * numbers to those values. */
MUST_CHECK int json_get_str(struct json_object *o, const char *key, struct str *ret,
                            struct err *err);
MUST_CHECK int json_get_i64(struct json_object *o, const char *key, int64_t *ret, struct err *err);
MUST_CHECK int json_get_u64(struct json_object *o, const char *key, uint64_t *ret, struct err *err);
MUST_CHECK int json_get_bool(struct json_object *o, const char *key, bool *ret, struct err *err);
MUST_CHECK int json_get_array(struct json_object *o, const char *key, struct json_object **ret,
                              struct err *err);
MUST_CHECK int json_get_object(struct json_object *o, const char *key, struct json_object **ret,
                               struct err *err);
/* Returns the contents of o, which must be a JSON string. */
struct str json_str(struct json_object *o);

/* Iterates over an array. The current element is it.o, which is NULL for a JSON null. A NULL array
 * is treated as empty. */
#define JSON_EACH(list_, it) for (struct json_each it = {.list = (list_)}; json_next(&it);)

struct json_each {
    struct json_object *list, *o;
    size_t i;
};
MUST_CHECK bool json_next(struct json_each *it);

#define JSON_WRITER_DEPTH_MAX 63

/* The writer inserts commas and colons automatically. The caller must nest objects and arrays
 * correctly, which is checked by assertions. */
struct json_writer {
    struct buf *out;
    unsigned depth;
    bool need_comma;
    bool after_key;
    uint64_t objects; /* Bit n is set if the container open at depth n is an object. */
};

void json_writer_init(struct json_writer *w, struct buf *out);
void json_open_object(struct json_writer *w);
void json_close_object(struct json_writer *w);
void json_open_array(struct json_writer *w);
void json_close_array(struct json_writer *w);
void json_key(struct json_writer *w, const char *key);
void json_key_str(struct json_writer *w, struct str key);
/* Writes a string, escaped as Go does. Each invalid UTF-8 byte becomes \ufffd, and <, >, &, U+2028
 * and U+2029 are written as \uXXXX escapes. */
void json_add_str(struct json_writer *w, struct str s);
void json_quote(struct buf *b, struct str s); /* Works like json_add_str, without a writer. */
void json_add_i64(struct json_writer *w, int64_t v);
void json_add_u64(struct json_writer *w, uint64_t v);
void json_add_hex(struct json_writer *w, uint64_t v); /* Writes a string of 16 hex digits. */
/* Writes v, which must be finite, in the same format as Go. */
void json_add_double(struct json_writer *w, double v);
void json_add_bool(struct json_writer *w, bool v);
void json_add_null(struct json_writer *w);
/* Writes a complete, already encoded JSON value without validating it. */
void json_add_raw(struct json_writer *w, struct str json);
/* Writes an RFC 3339 timestamp in UTC with milliseconds. */
void json_add_time(struct json_writer *w, int64_t wall_ms);

/* Returns true if s can be written without escaping. The check is conservative, so it also returns
 * false for some strings that need no escapes. */
bool json_plain(struct str s);

/* json_begin initializes b and opens an object in it. json_end closes the object and returns the
 * JSON, which is valid until buf_clear. */
void json_begin(struct json_writer *w, struct buf *b);
struct str json_end(struct json_writer *w);

/* The following functions write a key and its value in one call. */
/* Writes the key and opens an array. */
void json_key_array(struct json_writer *w, const char *key);
void json_key_object(struct json_writer *w, const char *key);
void json_put_str(struct json_writer *w, const char *key, struct str v);
void json_put_i64(struct json_writer *w, const char *key, int64_t v);
void json_put_u64(struct json_writer *w, const char *key, uint64_t v);
void json_put_bool(struct json_writer *w, const char *key, bool v);
void json_put_time(struct json_writer *w, const char *key, int64_t wall_ms);
void json_put_raw(struct json_writer *w, const char *key, struct str json);
/* Writes several members, for example JSON_PUT(w, KV("site", s->name), KV("live", true)). */
#define JSON_PUT(w, ...) \
    json_put_all((w), (const struct kv[]){__VA_ARGS__}, \
                 sizeof((const struct kv[]){__VA_ARGS__}) / sizeof(struct kv))
void json_put_all(struct json_writer *w, const struct kv *kv, size_t n);
/* Writes a complete object that consists of the given KV members. */
#define JSON_OBJECT(w, ...) (json_open_object(w), JSON_PUT(w, __VA_ARGS__), json_close_object(w))
