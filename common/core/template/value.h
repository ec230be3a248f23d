/* Represents template values, covering the Go types that Alertmanager's data and functions can
 * produce. The set of types is fixed, and tv_row returns each type's name for error messages, its
 * fields and its methods.
 *
 * A value is small and can be copied freely. The memory that it points to is immutable, and belongs
 * to the arena of the rendering or of the caller that created the data. */
#pragma once

#include "common/base/arena.h"
#include "common/core/template/gotime.h"

enum tv_kind {
    TV_NONE, /* No value, like Go's invalid reflect.Value. Prints as "<no value>". */
    TV_NIL,  /* A nil interface {}, such as a missing entry of a dict. */
    TV_BOOL,
    TV_INT,
    TV_FLOAT,
    TV_STRING,
    TV_LIST,
    TV_MAP, /* Keys are strings, sorted bytewise. */
    TV_STRUCT,
    TV_TIME,
};

enum tv_type {
    TVT_NONE,
    TVT_NIL,
    TVT_BOOL,
    TVT_INT,
    TVT_INT64,
    TVT_UINT8,
    TVT_DURATION, /* Stored in `i` as nanoseconds. */
    TVT_MONTH,
    TVT_WEEKDAY,
    TVT_FLOAT,
    TVT_STRING,
    TVT_HTML,
    TVT_URL,
    TVT_STRING_LIST, /* Go's []string. */
    TVT_STRINGS,     /* Alertmanager's template.Strings. */
    TVT_LIST,        /* Go's []interface {}. */
    TVT_DICT,        /* Go's map[string]interface {}. */
    TVT_KV,
    TVT_PAIR,
    TVT_PAIRS,
    TVT_ALERT,
    TVT_ALERTS,
    TVT_ALERT_LIST, /* []template.Alert, which unlike TVT_ALERTS has no methods. */
    TVT_DATA,       /* Alertmanager's *template.Data. */
    TVT_INCIDENT,   /* TVT_INCIDENT and TVT_USER are tocsin extensions. */
    TVT_USER,
    TVT_TIME,
    TVT_COUNT,
};

struct tv {
    enum tv_type type;
    union {
        bool b;
        int64_t i;
        double f;
        struct str s;
        struct {
            const struct tv *v;
            size_t n;
        } list;
        struct {
            const struct tv_entry *v;
            size_t n;
        } map;
        const struct tv *fields; /* One value for each name in tv_type_row.fields. */
        const struct go_time *time;
    };
};

struct tv_entry {
    struct str key;
    struct tv value;
};

/* The type of a function parameter. PARAM_ANY, PARAM_LIST ([]interface {}) and PARAM_STRINGS also
 * accept nil. */
enum tv_param {
    PARAM_ANY,
    PARAM_STRING,
    PARAM_INT,
    PARAM_DURATION,
    PARAM_TIME,
    PARAM_STRINGS,
    PARAM_LIST,
};

struct exec; /* Execution state, defined in exec.h. */

/* One call of a function or method. The arguments have already been checked against the parameter
 * types. On failure, the function calls tv_fail and returns its result. */
struct tv_call {
    struct exec *x;
    struct arena *arena;
    struct tv self; /* The receiver of a method call. */
    const struct tv *args;
    size_t n;
    int64_t variant; /* Copied from the function's tv_func. */
    struct buf text; /* Where a function builds a string for exec_return_text. */
    struct tv ret;
};

struct tv_func {
    const char *name;
    enum tv_param params[4];
    size_t params_n;
    bool variadic; /* If true, the last parameter accepts zero or more arguments. */
    int (*fn)(struct tv_call *c);
    int64_t variant; /* Selects the behavior if several functions share one implementation. */
};

struct tv_type_row {
    enum tv_kind kind;
    const char *name;
    const char *const *fields; /* NULL-terminated field names, or NULL if the type has no fields. */
    const char *const *json;   /* The names of the fields in JSON. */
    /* Terminated by an entry without a name. NULL if the type has no methods. */
    const struct tv_func *methods;
};

const struct tv_type_row *tv_row(enum tv_type type);

static inline enum tv_kind tv_kind(struct tv v)
{
    return tv_row(v.type)->kind;
}

static inline bool tv_is_nil(struct tv v)
{
    return v.type == TVT_NONE || v.type == TVT_NIL;
}

static inline const char *tv_type_name(struct tv v)
{
    return tv_row(v.type)->name;
}

static inline struct tv tv_bool(bool b)
{
    return (struct tv){.type = TVT_BOOL, .b = b};
}

static inline struct tv tv_int(int64_t i)
{
    return (struct tv){.type = TVT_INT, .i = i};
}

static inline struct tv tv_int_as(enum tv_type type, int64_t i)
{
    return (struct tv){.type = type, .i = i};
}

static inline struct tv tv_float(double f)
{
    return (struct tv){.type = TVT_FLOAT, .f = f};
}

static inline struct tv tv_str(struct str s)
{
    return (struct tv){.type = TVT_STRING, .s = s};
}

static inline struct tv tv_str_as(enum tv_type type, struct str s)
{
    return (struct tv){.type = type, .s = s};
}

struct tv tv_time(struct arena *a, struct go_time t);
struct tv tv_list(enum tv_type type, const struct tv *v, size_t n);

bool tv_truth(struct tv v);
/* Returns the length of a string (in bytes), list or map, and 0 for other values. */
size_t tv_len(struct tv v);

/* Returns the value for `key`, or NULL if the map does not contain it. */
const struct tv *tv_map_find(struct tv map, struct str key);

/* Returns the value of a missing key, which is nil for a dict and `text` for label maps. */
static inline struct tv tv_absent(enum tv_type map, struct str text)
{
    return map == TVT_DICT ? (struct tv){.type = TVT_NIL} : tv_str(text);
}

/* Sorts map entries in place by key and keeps only the last entry for each key. Returns the new
 * count. */
size_t tv_map_sort(struct tv_entry *v, size_t n);

/* Records the error message of a failed template function, and returns a negative error code for
 * the function to return. */
int tv_fail(const struct tv_call *c, const char *fmt, ...) PRINTF_LIKE(2, 3);
