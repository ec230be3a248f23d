/* A read-only JSON tree allocated in an arena. It is meant for tocsin's database rows and messages,
 * which are parsed by the hundred thousand, because json-c objects take ten times as long to build
 * and free. The accepted syntax and the error messages are the same as in json.h. Use json_fields.h
 * to read the fields of an object. */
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

/* Parses `text` into the arena. The result does not point into `text`. */
MUST_CHECK int json_view_parse(struct str text, struct arena *a, const struct json_view **ret,
                               struct err *err);
MUST_CHECK int json_view_parse_object(struct str text, struct arena *a,
                                      const struct json_view **ret, struct err *err);

static inline bool json_view_is(const struct json_view *v, enum json_kind kind) /* v may be NULL. */
{
    return v != NULL && v->kind == kind;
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
/* Returns the member if it is a string, and otherwise "". `o` may be NULL. */
struct str json_view_text(const struct json_view *o, const char *name);

/* Returns false if v is not an integer or is out of range. */
MUST_CHECK bool json_view_i64(const struct json_view *v, int64_t *ret);
MUST_CHECK bool json_view_u64(const struct json_view *v, uint64_t *ret);
