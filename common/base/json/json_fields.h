/* Table-driven reading and writing of JSON object fields. Fields can be read from a json-c object
 * or a json_view, either into a struct or into individual variables. The table that describes a
 * struct is also used to write it.
 *
 *     static const struct json_field fields[] = {
 *         JSON_FIELD(struct step_page, "target", target),
 *         JSON_FIELD(struct step_page, "done", done, .optional = true),
 *     };
 *     JSON_PUT_FIELDS(w, fields, page);
 *     if (JSON_GET_FIELDS(o, fields, page, err) < 0) …
 *
 *     if (JSON_GET(o, err, INTO("epoch", &epoch), INTO("lane", &lane)) < 0) …
 *
 * A missing or null field leaves the destination unchanged. If a value has the wrong type or is out
 * of range, reading stops with an error that names the field. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"

struct json_field {
    const char *name;
    size_t name_n;
    enum json_field_type {
        FIELD_U64,
        FIELD_I64,
        FIELD_UNSIGNED,
        FIELD_INT,
        FIELD_BOOL,
        FIELD_STR, /* struct str, borrowed from the JSON object. */
        /* char *, owned by the struct. Reading replaces NULL with "", unless the field is optional.
         * An empty JSON string does not overwrite an existing value. */
        FIELD_TEXT,
        FIELD_CHARS, /* Fixed-size char array, NUL-terminated. */
        FIELD_HEX,   /* uint64_t, encoded as a string of 16 hex digits. */
        FIELD_ARRAY, /* struct json_object * that must be an array. */
        FIELD_OBJECT,
        FIELD_ARRAY_VIEW, /* const struct json_view *, for reading from a json_view. */
        FIELD_OBJECT_VIEW,
    } type;
    size_t offset;
    void *into; /* Destination variable, or NULL to use `offset` within a struct. */
    size_t size;
    bool optional; /* Omit the field from the output if it is 0, false or "". */
    /* Maximum length of a FIELD_TEXT, or 0 for no limit. Longer strings are truncated. */
    size_t max;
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
/* Writes the member `key` as an array with one object for each of the `count` structs at `v`. */
#define JSON_PUT_STRUCTS(w, key, table, v, count) \
    json_put_structs((w), (key), (table), ARRAY_SIZE(table), (v), (count), sizeof(*(v)))

MUST_CHECK int json_get_fields(struct json_object *o, const struct json_field *table, size_t n,
                               void *to, struct err *err);
MUST_CHECK int json_view_get_fields(const struct json_view *o, const struct json_field *table,
                                    size_t n, void *to, struct err *err);
void json_put_fields(struct json_writer *w, const struct json_field *table, size_t n,
                     const void *from);
void json_put_structs(struct json_writer *w, const char *key, const struct json_field *table,
                      size_t n, const void *v, size_t count, size_t size);
