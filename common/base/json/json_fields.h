/* The fields of an object, read by name: into a struct, by a table that writes them as well, or
 * into variables. The object is json-c's or a view.
 *
 *     static const struct json_field fields[] = {
 *         JSON_FIELD(struct mark, "target", target),
 *         JSON_FIELD(struct mark, "done", done, .optional = true),
 *     };
 *     JSON_PUT_FIELDS(w, fields, mark);
 *     if (JSON_GET_FIELDS(o, fields, mark, err) < 0) …
 *
 *     if (JSON_GET(o, err, INTO("epoch", &epoch), INTO("lane", &lane)) < 0) …
 *
 * An absent field, or a null, leaves what is there; a value of the wrong type, or out of range, is
 * an error with its name, and nothing more is read. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_view.h"

struct json_field {
    const char *name;
    size_t name_n;
    enum json_field_type {
        FIELD_U64,
        FIELD_I64,
        FIELD_UNSIGNED,
        FIELD_INT,
        FIELD_BOOL,
        FIELD_STR,   /* lent by the object */
        FIELD_TEXT,  /* char *, the struct's own; never NULL after reading unless optional */
        FIELD_CHARS, /* char […], with its NUL */
        FIELD_HEX,   /* uint64_t, as text of up to 16 digits */
        FIELD_ARRAY, /* struct json_object *, of that type */
        FIELD_OBJECT,
        FIELD_ARRAY_VIEW, /* const struct json_view *, when the object is one */
        FIELD_OBJECT_VIEW,
    } type;
    size_t offset;
    void *into; /* the variable; NULL: it is in a struct, at that offset */
    size_t size;
    bool optional; /* left out when it is 0, false or "" */
    size_t max;    /* a longer text is cut; 0: it is not */
};

/* NOLINTBEGIN(bugprone-sizeof-expression): a field may be a pointer */
#define JSON_TYPE(p) \
    _Generic((p), \
        uint64_t *: FIELD_U64, \
        int64_t *: FIELD_I64, \
        unsigned *: FIELD_UNSIGNED, \
        int *: FIELD_INT, \
        bool *: FIELD_BOOL, \
        struct str *: FIELD_STR, \
        char **: FIELD_TEXT, \
        char(*)[sizeof(*(p))]: FIELD_CHARS)

#define JSON_FIELD(of, name_, member, ...) \
    { \
        .name = (name_), .name_n = __builtin_strlen(name_), .type = JSON_TYPE(&((of *)0)->member), \
        .offset = offsetof(of, member), .size = sizeof(((of *)0)->member), __VA_ARGS__ \
    }
#define JSON_FIELD_HEX(of, name_, member) \
    { \
        .name = (name_), .name_n = __builtin_strlen(name_), .type = FIELD_HEX, \
        .offset = offsetof(of, member) \
    }

#define INTO_AS(type_, name_, p) \
    ((struct json_field){.name = (name_), \
                         .name_n = __builtin_strlen(name_), \
                         .type = (type_), \
                         .into = (p), \
                         .size = sizeof(*(p))})
/* NOLINTEND(bugprone-sizeof-expression) */
#define INTO(name, p) INTO_AS(JSON_TYPE(p), name, p)
#define INTO_HEX(name, p) INTO_AS(FIELD_HEX, name, p)
#define INTO_LIST(kind, name, p) \
    INTO_AS(_Generic((p), struct json_object **: kind, const struct json_view **: kind##_VIEW), name, p)
#define INTO_ARRAY(name, p) INTO_LIST(FIELD_ARRAY, name, p)
#define INTO_OBJECT(name, p) INTO_LIST(FIELD_OBJECT, name, p)

#define JSON_GETTER(o) \
    _Generic((o), struct json_object *: json_get_fields, const struct json_view *: json_view_get_fields)
#define JSON_GET_FIELDS(o, table, to, err) \
    JSON_GETTER(o)((o), (table), ARRAY_SIZE(table), (to), (err))
#define JSON_GET(o, err, ...) \
    JSON_GETTER(o) \
    ((o), (const struct json_field[]){__VA_ARGS__}, \
     sizeof((const struct json_field[]){__VA_ARGS__}) / sizeof(struct json_field), NULL, (err))
#define JSON_PUT_FIELDS(w, table, from) json_put_fields((w), (table), ARRAY_SIZE(table), (from))

MUST_CHECK int json_get_fields(struct json_object *o, const struct json_field *table, size_t n,
                               void *to, struct err *err);
MUST_CHECK int json_view_get_fields(const struct json_view *o, const struct json_field *table,
                                    size_t n, void *to, struct err *err);
void json_put_fields(struct json_writer *w, const struct json_field *table, size_t n,
                     const void *from);
