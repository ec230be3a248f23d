/* JSON that is only read, as one piece of an arena: for rows and messages of our own, which come in
 * hundreds of thousands, and of which json-c's objects would take ten times as long to make and to
 * free. What is JSON, and what the errors say, is as in json.h; json_fields.h reads its objects. */
#pragma once

#include "common/base/err.h"
#include "common/base/json/json_reader.h"

struct json_view {
    struct str key; /* of an object's member */
    union {
        struct str text; /* of a string, NUL-terminated, and of a number */
        struct {         /* of an array or object */
            const struct json_view *v;
            size_t n;
        };
    };
    enum json_kind kind;
    uint16_t tag; /* of the key */
    bool truth;   /* of a bool; of a number: it is whole */
};

/* Nothing is lent by the text. */
MUST_CHECK int json_view_parse(struct str text, struct arena *a, const struct json_view **ret,
                               struct err *err);
MUST_CHECK int json_view_parse_object(struct str text, struct arena *a,
                                      const struct json_view **ret, struct err *err);

static inline bool json_view_is(const struct json_view *v, enum json_kind kind) /* v may be NULL */
{
    return v != NULL && v->kind == kind;
}

static inline size_t json_view_count(const struct json_view *v) /* 0 of what has no elements */
{
    return json_view_is(v, JSON_ARRAY) || json_view_is(v, JSON_OBJECT) ? v->n : 0;
}

/* The elements of an array, or the members of an object; none of anything else, or of NULL. */
#define JSON_VIEW_EACH(of, it) \
    for (const struct json_view *it = json_view_count(of) > 0 ? (of)->v : NULL; it != NULL; \
         it = it + 1 < (of)->v + (of)->n ? it + 1 : NULL)

/* The last of that name. NULL: there is none, it is null, or o is no object. */
const struct json_view *json_view_find(const struct json_view *o, struct str name);

/* False: it is no whole number, or does not fit. */
MUST_CHECK bool json_view_i64(const struct json_view *v, int64_t *ret);
MUST_CHECK bool json_view_u64(const struct json_view *v, uint64_t *ret);
