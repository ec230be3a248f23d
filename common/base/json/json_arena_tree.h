/* Parses JSON into a read-only tree in an arena. Use json_fields.h to read the fields of an object.
 *
 * The parser is strict: it validates UTF-8, limits the nesting depth and consumes the whole input.
 * It uses json_reader.h because json-c's parser is slower and accepts invalid JSON even in strict
 * mode. */
#pragma once

#include "common/base/err.h"
#include "common/base/json/json_reader.h"

struct json_view {
    struct str key; /* The key, if this value is a member of an object. */
    union {
        struct str text; /* A string's contents (NUL-terminated) or a number's text. */
        struct {         /* The elements of an array or the members of an object. */
            const struct json_view *v;
            size_t n;
        };
    };
    enum json_kind kind;
    uint16_t tag; /* Short hash of the key, to speed up lookups. */
    bool truth;   /* For a bool, its value. For a number, true if it is an integer. */
};

struct json_opt {
    /* Replace invalid UTF-8 and lone surrogates with U+FFFD, as Go does, instead of failing. */
    bool repair_utf8;
    bool ignore_trailing; /* Ignore data after the first value, as Alertmanager's API does. */
    /* Keep one member for a repeated key, with the first position and the last value. Use this
     * option to iterate over an object that another program has written. */
    bool unique_keys;
    size_t values_max; /* Maximum number of values at all levels, or 0 for no limit. */
};

/* Parses `text` according to RFC 8259, except that \u0000 in a key is an error. The result does not
 * point into `text`. Returns -E2BIG if the nesting is too deep, -EILSEQ for invalid UTF-8, -EFBIG
 * if the input is too long, and -EINVAL for any other error. */
MUST_CHECK int json_view_parse(struct str text, struct arena *a, const struct json_view **ret,
                               struct err *err);
MUST_CHECK int json_view_parse_with(struct str text, struct json_opt opt, struct arena *a,
                                    const struct json_view **ret, struct err *err);
MUST_CHECK int json_view_parse_object(struct str text, struct arena *a,
                                      const struct json_view **ret, struct err *err);
/* Works like json_view_parse_object, with the option `unique_keys`. */
MUST_CHECK int json_view_parse_unique(struct str text, struct arena *a,
                                      const struct json_view **ret, struct err *err);
/* Validates the length and the encoding of a text, which json_reader.h requires. */
MUST_CHECK int json_check_text(struct str text, struct err *err);

static inline bool json_view_is(const struct json_view *v, enum json_kind kind) /* v may be NULL. */
{
    return v != NULL && v->kind == kind;
}

static inline bool json_view_is_integer(const struct json_view *v)
{
    return json_view_is(v, JSON_NUMBER) && v->truth;
}

/* Returns NULL for a JSON null, and otherwise v. */
static inline const struct json_view *json_view_nonnull(const struct json_view *v)
{
    return json_view_is(v, JSON_NULL) ? NULL : v;
}

/* Returns the number of elements, or 0 if v is not an array or an object. */
static inline size_t json_view_count(const struct json_view *v)
{
    return json_view_is(v, JSON_ARRAY) || json_view_is(v, JSON_OBJECT) ? v->n : 0;
}

/* Iterates over the elements of an array or the members of an object. NULL and other types are
 * treated as empty. */
#define JSON_VIEW_EACH(of, it) \
    for (const struct json_view *it = json_view_count(of) > 0 ? (of)->v : NULL; it != NULL; \
         it = it + 1 < (of)->v + (of)->n ? it + 1 : NULL)

/* Returns the last member with this name. Returns NULL if the member is missing or null, or if o is
 * not an object. */
const struct json_view *json_view_find(const struct json_view *o, struct str name);
/* Works like json_view_find, but also returns a member that is null. */
const struct json_view *json_view_member(const struct json_view *o, struct str name);
/* Works like json_view_find, but ignores ASCII case. An exact match takes precedence. */
const struct json_view *json_view_find_nocase(const struct json_view *o, const char *name);
/* Returns the member if it is a string, and otherwise "". `o` may be NULL. */
struct str json_view_text(const struct json_view *o, const char *name);

/* Returns false if v is not an integer or is out of range. */
MUST_CHECK bool json_view_i64(const struct json_view *v, int64_t *ret);
MUST_CHECK bool json_view_u64(const struct json_view *v, uint64_t *ret);
