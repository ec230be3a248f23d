/* Tables over code: one row a key drives parsing, defaults, checks, inheritance from `global`,
 * redaction, the configuration as text and the generated reference page.
 *
 *     #define KEYS_OF struct slack_confirm          the struct that the rows fill
 *     static const struct config_field fields[] = {
 *         KEY(text, TEMPLATE, "Required."),         member, kind, what the reference says
 *         KEY_AT(timeout, timeout_ms, DURATION, "Of one attempt.", .fallback = "10s", .max = …),
 *     };                                            key and member; then what else the row has
 *     static const struct config_section section = {"Slack confirmation", KEYS(fields)}; */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/base/yaml/yaml.h"
#include "common/core/model/matcher.h"

enum config_kind {
    CONFIG_STR,          /* struct str */
    CONFIG_SECRET,       /* struct str, shown as <secret> */
    CONFIG_URL,          /* struct str, absolute http(s) URL */
    CONFIG_SECRET_URL,   /* the same or the placeholder <secret>; shown as <secret> */
    CONFIG_TEMPLATE_URL, /* struct str: the same, or a template; shown as <secret> */
    CONFIG_PROXY_URL,    /* struct str, any URL; its password is shown as xxxxx */
    CONFIG_HOSTPORT,     /* struct str: host:port, the host may be empty */
    CONFIG_FILE,         /* struct str: a file's path, as written */
    CONFIG_PATH,         /* struct str: the same, joined to the configuration's folder */
    CONFIG_BOOL,         /* bool */
    CONFIG_MAYBE,        /* enum config_maybe */
    CONFIG_WORD,         /* an enum whose constants are `words`, in their order; or a bool of two */
    CONFIG_INT,          /* int64_t */
    CONFIG_FLOAT,        /* double */
    CONFIG_DURATION,     /* int64_t milliseconds, Prometheus syntax */
    CONFIG_GO_DURATION,  /* int64_t milliseconds, Go syntax or a bare number of nanoseconds */
    CONFIG_GO_TEXT,      /* int64_t milliseconds, Go syntax; of numbers only 0 */
    CONFIG_SIZE,         /* uint64_t bytes */
    CONFIG_STR_LIST,     /* struct str_list */
    CONFIG_SECRET_LIST,  /* struct str_list, each shown as <secret> */
    CONFIG_PATH_LIST,    /* struct str_list, each as CONFIG_PATH */
    CONFIG_MAP,          /* struct labels: names to texts, sorted, values may be empty */
    CONFIG_SECRETS_MAP,  /* struct config_map of struct str_list, shown as <secret> */
    CONFIG_MATCHERS,     /* struct matchers, whose regexes are the caller's to clear */
    CONFIG_ANY,          /* const struct yaml_node *; NULL when absent or null */
    CONFIG_ANY_MAP,      /* the same, but a map */
    CONFIG_NODE,         /* the same as it stands, null too; only until the tree goes */
    CONFIG_PART,         /* a block whose keys belong to the same struct: those of `section` */
    CONFIG_SECTION,      /* the struct of `section`; null: all zero */
    CONFIG_SECTION_REF,  /* a pointer to one; NULL when absent or null */
    CONFIG_SECTIONS,     /* struct config_list of them */
    CONFIG_SECTION_MAP,  /* struct config_map of them */
    CONFIG_CUSTOM,       /* `parse` is called with the node and the field's address */
    CONFIG_IGNORED,      /* accepted and left to a later reader */
    CONFIG_NOT_YET       /* known, but refused: it must not be silently without effect */
};

enum config_maybe { CONFIG_UNSET, CONFIG_NO, CONFIG_YES };

/* How a text is made when it is sent. */
enum config_rendering {
    CONFIG_LITERAL,
    CONFIG_AS_TEXT, /* a template */
    CONFIG_AS_HTML, /* a template whose values are escaped for HTML */
    CONFIG_DEEP     /* every text in it is a template whose result is read as YAML */
};

struct str_list {
    struct str *v;
    size_t n;
};

struct config_list {
    void *v; /* structs of the section, one behind the other */
    size_t n;
};

struct config_map {
    struct str *keys; /* sorted */
    void *v;          /* structs of the section; for SECRETS_MAP struct str_list */
    size_t n;
};

#define CONFIG_FIELDS_MAX 64 /* of one table */

struct config_loader; /* where mistakes go and memory comes from */
struct config_section;

struct config_field {
    const char *name;
    enum config_kind kind;
    size_t offset, size;  /* of its place in the struct */
    const char *fallback; /* default as text in the field's syntax; NULL: zero value */
    bool required;
    int64_t min, max; /* of INT, DURATION (ms), SIZE (bytes) and how many SECTIONS, inclusive; both
                         0: unbounded, but never negative (except GO_DURATION, which may be) */
    const char *doc;  /* one line for the reference page */
    void (*parse)(struct config_loader *l, const struct yaml_node *n, void *ret);

    const struct config_section *section; /* of SECTION… */
    enum config_rendering rendering;
    const char *global;      /* an unset one is taken from this field of `global` */
    const char *global_with; /* but only if this field of the same table is unset, too */
    bool always;             /* shown even when it is zero */
    bool recent;             /* older tools do not know it: shown only when it is not its default */
    bool own;                /* ours: unknown in a file that is Alertmanager's */
    bool null_items;         /* of SECTIONS: a null is an empty one, not a mistake */
    bool as_written;         /* of SECTION…: no path in it is joined to the folder */
    bool apart;              /* not together with the row before it */
    bool either;             /* one of the two must be there */
    const char *words[3];    /* of WORD */
    const char *type;        /* CUSTOM: for the reference page */
    bool joined;             /* CUSTOM: << and the key's own value add up, as in MAP */
    /* CUSTOM: whether and how it is shown, behind "name:"; NULL: never */
    bool (*shown)(const void *value);
    void (*write)(struct buf *b, unsigned indent, const void *value);
};

#define KEY(member, type, ...) KEY_AT(member, member, type, __VA_ARGS__)
#define KEY_AT(key, member, type, ...) \
    { \
        .name = #key, .kind = CONFIG_##type, .offset = offsetof(KEYS_OF, member), \
        .size = sizeof(((KEYS_OF *)0)->member), .doc = __VA_ARGS__ \
    }
/* Without a place: a parser or a PART is given the whole struct. */
#define KEY_WHOLE(key, type, ...) \
    { \
        .name = #key, .kind = CONFIG_##type, .doc = __VA_ARGS__ \
    }
/* A list whose place is two members, NAME and NAME_n. */
#define KEY_LIST(key, member, type, ...) \
    { \
        .name = #key, .kind = CONFIG_##type, .offset = offsetof(KEYS_OF, member), \
        .size = offsetof(KEYS_OF, member##_n) + sizeof(size_t) - offsetof(KEYS_OF, member), \
        .doc = __VA_ARGS__ \
    }
/* Behind the row of `member`: that it may be in a file instead. */
#define KEY_FILE(member, ...) \
    KEY(member##_file, FILE, "The same from a file.", .apart = true, __VA_ARGS__)
/* Two more words for the kind: a CONFIG_STR that is a template. */
#define CONFIG_TEMPLATE CONFIG_STR, .rendering = CONFIG_AS_TEXT
#define CONFIG_HTML CONFIG_STR, .rendering = CONFIG_AS_HTML

struct config_section {
    const char *name; /* as messages and the reference page name it */
    const struct config_field *fields;
    size_t fields_n;
    size_t size; /* of its struct */
    size_t line; /* where in it the line goes that the block stands on; 0: nowhere */
    /* Rules across fields, only called when no field is wrong. It may complete what it is given. */
    int (*check)(void *config, struct arena *a, struct err *err);
};

#define KEYS(rows) .fields = (rows), .fields_n = ARRAY_SIZE(rows), .size = sizeof(KEYS_OF)

struct config_loader {
    struct arena *arena;
    struct mistakes *mistakes;
    struct mistakes *warnings;      /* may be NULL: nobody asks */
    enum matcher_mode mode;         /* how matchers are read, and which label names are valid */
    bool own;                       /* the file is ours: it may have what Alertmanager lacks */
    struct str folder;              /* for CONFIG_PATH: "" or with a slash at its end */
    const struct am_global *global; /* what receivers inherit; NULL: nothing */
    const char *whose; /* "slack": said before what the next check finds; NULL: nothing */
    const struct config_field *field; /* whose value a custom parser has been given */
};

/* Sets every field from its fallback, then from the map; unknown keys, wrong types, values out of
 * bounds and missing required fields are mistakes with their lines. node NULL sets the fallbacks
 * only. A null value means the zero value, as in Alertmanager; where min is above 0, the fallback.
 * Texts are copied into the loader's arena: the tree may go afterwards. */
void config_load(struct config_loader *l, const struct yaml_node *node,
                 const struct config_section *section, void *ret);

/* Takes unset fields from `global`, as their rows say. */
void config_inherit(const struct config_section *section, void *config,
                    const struct config_section *global_section, const void *global);

const char *config_kind_text(enum config_kind kind); /* for the reference page; may be NULL */
void config_add_bounds(struct buf *b, const struct config_field *f); /* "1s to 10s" */
/* Zero: what `always` is about, and what is inherited over. */
bool config_is_unset(const struct config_field *f, const void *value);
const struct config_field *config_find_field(const struct config_section *section,
                                             const char *name); /* NULL */

/* For custom parsers. Each says what is wrong and returns false or "" when the node is not such a
 * thing; null is an empty one. `what` names the value in the mistake. */
bool config_is_list(struct config_loader *l, const struct yaml_node *n, const char *what);
bool config_is_map(struct config_loader *l, const struct yaml_node *n, const char *what);
struct str config_str(struct config_loader *l, const struct yaml_node *n, const char *what);
struct str_list config_str_list(struct config_loader *l, const struct yaml_node *n,
                                const char *what);
/* Sorted by name; values may be empty. */
struct labels config_pairs(struct config_loader *l, const struct yaml_node *n, const char *what);
bool config_u64(struct config_loader *l, const struct yaml_node *n, const char *what,
                uint64_t *ret); /* untouched when false */
bool config_bool(struct config_loader *l, const struct yaml_node *n, const char *what);
struct str config_path(struct config_loader *l, struct str written);

void config_mistake(struct config_loader *l, int line, const char *fmt, ...) PRINTF_LIKE(3, 4);
void config_warn(struct config_loader *l, int line, const char *fmt, ...) PRINTF_LIKE(3, 4);
/* Use a note for advice, and a warning only if the file produces a wrong result: a new warning
 * makes `check-config --strict` fail for a file that passed it. */
void config_note(struct config_loader *l, int line, const char *fmt, ...) PRINTF_LIKE(3, 4);
