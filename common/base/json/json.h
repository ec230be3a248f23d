/* Mutable JSON trees, which are json-c objects, and a writer that streams its output into a buffer.
 * To read JSON without changing it, use json_arena_tree.h. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/base/json/json_arena_tree.h"
#include "common/base/kv.h"

#include <json-c/json.h>

/* Parses JSON as json_view_parse_with does, and builds json-c objects. If a key is repeated, the
 * last value wins. The caller releases *ret with json_object_put. For a JSON null, the result is 0
 * and *ret is NULL. */
MUST_CHECK int json_parse(struct str text, struct json_opt opt, struct json_object **ret,
                          struct err *err);
MUST_CHECK int json_parse_object(struct str text, struct json_object **ret, struct err *err);
/* Returns the value as compact, NUL-terminated JSON text, which the value owns. */
struct str json_plain_text(struct json_object *o);

/* Returns v as compact, NUL-terminated JSON text. NULL gives "null". */
struct str json_view_format(const struct json_view *v, struct arena *a);
/* Works like json_view_format, but writes "/" as "\/". */
struct str json_view_format_escaped(const struct json_view *v, struct arena *a);

/* These functions convert any number. They clamp a number that is out of range, and return 0 if v
 * is not a number. The conversions to integers drop a fraction. */
double json_view_double(const struct json_view *v);
int64_t json_view_clamped_i64(const struct json_view *v);
uint64_t json_view_clamped_u64(const struct json_view *v);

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
