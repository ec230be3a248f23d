/* Table-driven configuration schema. Each key is described by one struct config_field, which
 * controls its parsing, default, validation, inheritance from `global`, redaction, YAML output and
 * entries in the generated reference document and JSON Schemas.
 *
 *     #define KEYS_OF struct slack_confirm          the struct that the fields fill
 *     static const struct config_field fields[] = {
 *         KEY(text, TEMPLATE, "Text to display."),  member, kind, description
 *         KEY_AT(timeout, timeout_ms, DURATION, "Timeout for each attempt.", .fallback = "10s"),
 *     };                                            KEY_AT: key, member, kind, description, options
 *     static const struct config_section section = {"Slack confirmation", KEYS(fields)}; */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/base/yaml/yaml.h"
#include "common/core/model/matcher.h"

enum config_kind {
    CONFIG_STR,    /* Stored as struct str. */
    CONFIG_SECRET, /* Stored as struct str and displayed as <secret>. */
    CONFIG_URL,    /* Absolute HTTP or HTTPS URL, stored as struct str. */
    /* Like CONFIG_URL, but displayed as <secret>. Also accepts the placeholder <secret>. */
    CONFIG_SECRET_URL,
    CONFIG_TEMPLATE_URL, /* Like CONFIG_SECRET_URL, but may be a template. */
    /* URL of any scheme, stored as struct str. Its password is displayed as xxxxx. */
    CONFIG_PROXY_URL,
    CONFIG_HOSTPORT, /* host:port, stored as struct str. The host may be empty. */
    CONFIG_FILE,     /* File path, stored unchanged as struct str. */
    /* File path resolved against the configuration file's directory, stored as struct str. */
    CONFIG_PATH,
    CONFIG_BOOL,  /* Stored as bool. */
    CONFIG_MAYBE, /* Optional boolean, stored as enum config_maybe. */
    /* One of the field's `words`, stored as its index in an enum, or in a bool for two words. */
    CONFIG_WORD,
    CONFIG_INT,      /* Stored as int64_t. */
    CONFIG_FLOAT,    /* Stored as double. */
    CONFIG_DURATION, /* Prometheus duration, stored as int64_t milliseconds. */
    /* Go duration or a bare number, stored as int64_t milliseconds. A bare number means seconds if
     * it is below 1,000,000, and nanoseconds otherwise. */
    CONFIG_GO_DURATION,
    CONFIG_GO_TEXT,     /* Like CONFIG_GO_DURATION, but the only bare number allowed is 0. */
    CONFIG_SIZE,        /* Size in bytes, stored as uint64_t. */
    CONFIG_STR_LIST,    /* Stored as struct str_list. */
    CONFIG_SECRET_LIST, /* Stored as struct str_list. Each item is displayed as <secret>. */
    CONFIG_PATH_LIST,   /* Stored as struct str_list. Each item is resolved like CONFIG_PATH. */
    CONFIG_MAP,         /* Map of strings, stored as sorted struct labels. Values may be empty. */
    /* Stored as a struct config_map of struct str_list. Values are displayed as <secret>. */
    CONFIG_SECRETS_MAP,
    CONFIG_MATCHERS, /* Stored as struct matchers. The caller must free the regexes. */
    /* Copy of any YAML value, stored as const struct yaml_node *. NULL if absent or null. */
    CONFIG_ANY,
    CONFIG_ANY_MAP, /* Like CONFIG_ANY, but the value must be a map. */
    /* Pointer to the original YAML node, even a null node. Valid only until the tree is freed. */
    CONFIG_NODE,
    /* Nested block whose keys, listed in `section`, fill members of the enclosing struct. */
    CONFIG_PART,
    /* Nested block stored as an embedded struct described by `section`. A YAML null zeroes it. */
    CONFIG_SECTION,
    /* Like CONFIG_SECTION, but stored as a pointer that is NULL if the key is absent or null. */
    CONFIG_SECTION_REF,
    CONFIG_SECTIONS,    /* List of blocks described by `section`, stored as struct config_list. */
    CONFIG_SECTION_MAP, /* Map of blocks described by `section`, stored as struct config_map. */
    /* Parsed by the field's `parse` callback, which receives the node and the member's address. */
    CONFIG_CUSTOM,
    CONFIG_IGNORED, /* Accepted but not loaded, because other code reads the key later. */
    /* Known but unsupported key. It is rejected so that it is never silently ignored. */
    CONFIG_UNSUPPORTED
};

enum config_maybe { CONFIG_UNSET, CONFIG_NO, CONFIG_YES };

/* How a configured string is rendered when a notification is sent. */
enum config_rendering {
    CONFIG_LITERAL,
    CONFIG_AS_TEXT, /* Text template. */
    CONFIG_AS_HTML, /* Template whose values are HTML-escaped. */
    CONFIG_DEEP     /* Every nested string is a template whose output is parsed as YAML. */
};

struct str_list {
    struct str *v;
    size_t n;
};

struct config_list {
    void *v; /* Array of the section's structs. */
    size_t n;
};

struct config_map {
    struct str *keys; /* Sorted in ascending order. */
    void *v; /* Array of the section's structs, or of struct str_list for CONFIG_SECRETS_MAP. */
    size_t n;
};

#define CONFIG_FIELDS_MAX 64 /* Maximum number of fields in one section. */

struct config_loader; /* Provides the arena and collects errors while loading. */
struct config_section;

struct config_field {
    const char *name;
    enum config_kind kind;
    size_t offset, size; /* Offset and size of the member that stores the value. */
    /* Default value in the field's YAML syntax, or NULL to default to zero. */
    const char *fallback;
    /* Default that applies in tocsin's file formats instead of `fallback`, or NULL. It is only
     * documented here, and the code that uses the value applies it. */
    const char *tocsin_default;
    bool required;
    /* The key is required, but other code reports its absence with a more specific message. */
    bool required_by_check;
    /* Inclusive limits for an integer, a duration (ms), a size (bytes) or the length of a
     * CONFIG_SECTIONS list. If both are 0, any nonnegative value is allowed, and Go durations may
     * also be negative. */
    int64_t min, max;
    const char *doc; /* Description for the reference document, in Markdown and on one line. */
    void (*parse)(struct config_loader *l, const struct yaml_node *n, void *ret);

    /* Schema of the nested block, for CONFIG_PART and the CONFIG_SECTION kinds. For CONFIG_CUSTOM,
     * it only documents the blocks that `parse` accepts. */
    const struct config_section *section;
    enum config_rendering rendering;
    const char *global; /* Key in `global` to inherit from if this field is unset. */
    /* If not NULL, inherit from `global` only if this other field of the section is also unset. */
    const char *global_with;
    bool always; /* Write the field to YAML output even if it is zero. */
    /* Older tools do not know this key, so write it only if it differs from its default. */
    bool omit_default;
    bool tocsin_only; /* The key is a tocsin extension and is rejected as unknown in Alertmanager's
                         file. */
    /* For CONFIG_SECTIONS, treat a null item as an empty block instead of an error. */
    bool null_items;
    /* Do not resolve paths in the nested block against the configuration file's directory. */
    bool as_written;
    bool excludes_previous;    /* This field and the previous field are mutually exclusive. */
    bool required_or_previous; /* At least one of this field and the previous field must be set. */
    /* Allowed values for CONFIG_WORD. For CONFIG_STR and CONFIG_CUSTOM, these are the nonempty
     * values that the section's `check` or the field's `parse` accepts. */
    const char *words[4];
    /* Type name in the reference document, if it differs from the kind's. For CONFIG_CUSTOM, it
     * also determines the JSON Schema, so start it with "list" or "map" for such a value. */
    const char *type;
    /* For CONFIG_CUSTOM, a string is accepted in place of a block of `section`. */
    bool has_short_form;
    /* For CONFIG_CUSTOM, combine the key's value with values merged in by "<<", as CONFIG_MAP
     * does. */
    bool merges_keys;
    /* For CONFIG_CUSTOM, `shown` returns whether the field appears in YAML output, and `write`
     * writes the value after "name:". If they are NULL, the field is never written. */
    bool (*shown)(const void *value);
    void (*write)(struct buf *b, unsigned indent, const void *value);
};

#define KEY(member, type, ...) KEY_AT(member, member, type, __VA_ARGS__)
/* __typeof__ tells clang-tidy that taking the size of a pointer member is intended. */
#define KEY_AT(key, member, type, ...) \
    { \
        .name = #key, .kind = CONFIG_##type, .offset = offsetof(KEYS_OF, member), \
        .size = sizeof(__typeof__(((KEYS_OF *)0)->member)), .doc = __VA_ARGS__ \
    }
/* Defines a field without a member. Its custom parser or CONFIG_PART section receives the whole
 * struct. */
#define KEY_WHOLE(key, type, ...) \
    { \
        .name = #key, .kind = CONFIG_##type, .doc = __VA_ARGS__ \
    }
/* Defines a list field stored in two adjacent members, NAME and NAME_n. */
#define KEY_LIST(key, member, type, ...) \
    { \
        .name = #key, .kind = CONFIG_##type, .offset = offsetof(KEYS_OF, member), \
        .size = offsetof(KEYS_OF, member##_n) + sizeof(size_t) - offsetof(KEYS_OF, member), \
        .doc = __VA_ARGS__ \
    }
/* Defines the key `member`_file, which reads the value from a file instead. It must directly follow
 * the field for `member`. */
#define KEY_FILE(member, ...) \
    KEY(member##_file, FILE, \
        "File that contains the value of `" #member "`. Set only one of the two keys.", \
        .excludes_previous = true, __VA_ARGS__)
/* Shorthand kinds for a CONFIG_STR field that contains a text or HTML template. */
#define CONFIG_TEMPLATE CONFIG_STR, .rendering = CONFIG_AS_TEXT
#define CONFIG_HTML CONFIG_STR, .rendering = CONFIG_AS_HTML

struct config_section {
    const char *name; /* Name used in error messages and the reference document. */
    const struct config_field *fields;
    size_t fields_n;
    size_t size; /* Size of the struct that the section fills. */
    /* Offset of an int member that receives the block's line number, or 0 if there is none. */
    size_t line;
    /* Validates constraints between fields, and may fill in derived values. It is called only if
     * every field loaded without errors. */
    int (*check)(void *config, struct arena *a, struct err *err);
};

#define KEYS(rows) .fields = (rows), .fields_n = ARRAY_SIZE(rows), .size = sizeof(KEYS_OF)

struct config_loader {
    struct arena *arena;
    struct error_list *errors;
    struct error_list *warnings; /* NULL to discard warnings. */
    enum matcher_mode mode;      /* Selects the matcher syntax and which label names are valid. */
    bool tocsin_format;   /* True for tocsin's file formats, which may use keys that Alertmanager
                             lacks. */
    struct str directory; /* Base directory for CONFIG_PATH, with a trailing slash, or "". */
    const struct am_global *global; /* Defaults that receivers inherit. May be NULL. */
    /* True if the file with the `global` section is not available, so that errors which a value in
     * that section could fix are not reported. The loaded receivers must not be used to send. */
    bool global_unknown;
    /* Prefix, such as "slack", for validation errors from the next config_load. May be NULL. */
    const char *error_prefix;
    const struct config_field *field; /* Field that the current custom parser was called for. */
    /* Optional. Validates and resolves every file path, in place of config_path. */
    struct str (*resolve_path)(struct config_loader *l, int line, struct str written);
    /* Optional. Returns zeroed storage for a CONFIG_SECTIONS list, or NULL to use the arena. */
    void *(*allocate)(struct config_loader *l, const struct config_section *section, size_t n);
};

/* Sets every field to its default and then loads the values in the YAML map. If `node` is NULL,
 * only the defaults are set. Unknown keys, wrong types, out-of-range values and missing required
 * fields are reported as errors with line numbers.
 *
 * As in Alertmanager, a YAML null sets a field to zero, except that a field whose `min` is above 0
 * keeps its default. Strings are copied into the loader's arena, so the tree can be freed
 * afterwards. */
void config_load(struct config_loader *l, const struct yaml_node *node,
                 const struct config_section *section, void *ret);

/* Copies values from `global` into the unset fields that are declared to inherit them. */
void config_inherit(const struct config_section *section, void *config,
                    const struct config_section *global_section, const void *global);

/* Returns the type name shown in the reference document, or NULL if the kind has none. */
const char *config_kind_text(enum config_kind kind);
/* Appends the field's allowed range, such as "1s to 10s". */
void config_add_bounds(struct buf *b, const struct config_field *f);
/* Returns whether the value is zero or empty. An unset field can inherit from `global`, and is
 * normally left out of YAML output unless it is marked `always`. */
bool config_is_unset(const struct config_field *f, const void *value);
/* Returns the field with this name, or NULL if there is none. */
const struct config_field *config_find_field(const struct config_section *section,
                                             const char *name);

/* Helpers for custom parsers. If the node has the wrong type, each one reports an error and returns
 * false or an empty value. A YAML null is treated as empty and is not an error. `what` names the
 * value in the error message. */
bool config_is_list(struct config_loader *l, const struct yaml_node *n, const char *what);
bool config_is_map(struct config_loader *l, const struct yaml_node *n, const char *what);
struct str config_str(struct config_loader *l, const struct yaml_node *n, const char *what);
struct str_list config_str_list(struct config_loader *l, const struct yaml_node *n,
                                const char *what);
/* Loads a map of strings, sorted by name. Values may be empty. */
struct labels config_pairs(struct config_loader *l, const struct yaml_node *n, const char *what);
/* Loads a nonnegative integer. Leaves *ret unchanged when it returns false. */
bool config_u64(struct config_loader *l, const struct yaml_node *n, const char *what,
                uint64_t *ret);
bool config_bool(struct config_loader *l, const struct yaml_node *n, const char *what);
struct str config_path(struct config_loader *l, struct str written);

void config_error(struct config_loader *l, int line, const char *fmt, ...) PRINTF_LIKE(3, 4);
size_t config_error_count(const struct config_loader *l);
void config_warn(struct config_loader *l, int line, const char *fmt, ...) PRINTF_LIKE(3, 4);
/* Reports advice that does not affect --strict. Use config_warn only if the file produces a wrong
 * result, because a new warning makes `check-config --strict` fail for files that previously
 * passed. */
void config_note(struct config_loader *l, int line, const char *fmt, ...) PRINTF_LIKE(3, 4);
