/* Implements Go's text/template with Alertmanager's functions in C. A template is parsed once and
 * can be rendered many times.
 *
 * A set owns the templates defined in the configuration's template files. A template is one string
 * from the configuration, parsed against a set. Rendering modifies neither. It is limited in output
 * size, memory, steps and depth, so that no template can hang the process or exhaust its memory.
 *
 * There are three intentional differences from Go. Complex numbers are not supported, a time from
 * `now` has no monotonic clock reading (so "m=+…" is not printed), and parentheses and blocks can
 * be nested at most 200 deep. */
#pragma once

#include "common/base/now.h"
#include "common/core/template/value.h"

struct message_brevity;
struct template_set;
struct template;

#define TEMPLATE_TEXT_BYTES_MAX MIB(1) /* Maximum size of one template file or string. */

/* A member that is 0 gets its default. */
struct template_limits {
    size_t output_bytes; /* Default: 16 MiB. */
    size_t memory_bytes; /* Memory for values created while rendering. Default: 64 MiB. */
    uint64_t steps;      /* Number of nodes visited. Default: 5,000,000. */
    unsigned depth;      /* Nesting of {{template}} calls. Default: 1,000. */
};

/* The caller's interface to the tz database. `at` gets the UTC offset and the zone abbreviation of
 * a location at an instant, and returns false for an unknown location. It is never called for "" or
 * "UTC". If `at` is NULL, only UTC and Etc/GMT±n are known, and "Local" means UTC. */
struct template_zones {
    bool (*at)(struct str location, int64_t epoch_s, int *ret_offset_s,
               struct str *ret_abbreviation, void *arg);
    void *arg;
};

struct template_env {
    struct now now;
    struct template_zones zones;
    struct tv route_labels; /* The KV that the routeLabels function reads. May be unset. */
    bool raw_route_labels;  /* True if the route label values are templates to render on demand. */
    struct str absent;      /* Value of a missing label or annotation, usually empty. */
    /* If not NULL, set to true when the template calls .AlertsBeyond, which means that it reports
     * omitted alerts itself. */
    bool *counted;
    struct message_brevity *brevity; /* If NULL, the default templates render complete messages. */
    /* Allows comparing integers with floats, which Go rejects. JSON has only one number type. */
    bool mixed_numbers;
    /* If not NULL, the number of steps is added to it. Scanned and produced bytes and compiled
     * regular expressions then count as steps too, so that the step limit bounds the CPU time. */
    uint64_t *work;
    struct template_limits limits;
};

struct template_file {
    struct str name; /* File path. {{ template }} refers to the file by its base name. */
    struct str text;
};

#define TEMPLATE_FILES_MAX 1000

/* Creates a set from the default templates and the given files, in order. If any file cannot be
 * parsed, adds each error with its position to `m` and returns NULL. */
struct template_set *template_set_load(const struct template_file *files, size_t n,
                                       struct error_list *m);

/* A warning about a set's files. It indicates a likely configuration error, but the set is still
 * usable. */
struct template_warning {
    enum {
        TEMPLATE_FILE_SUSPICIOUS, /* The file is empty or uses a legacy encoding. */
        TEMPLATE_PATTERN_INVALID, /* The pattern can never match a file. */
        /* The pattern matches no file yet. The template check reports this only if a template
         * fails. */
        TEMPLATE_PATTERN_UNMATCHED
    } kind;
    size_t pattern; /* Index of the pattern in the configuration's `templates` list. */
    struct str text;
};

/* Adds a copy of the warning to the set. */
void template_set_add_warning(struct template_set *s, const struct template_warning *d);
const struct template_warning *template_set_warnings(const struct template_set *s, size_t *ret_n);

/* The following functions build a set one file at a time, as an alternative to
 * template_set_load. */
struct template_set *template_set_new(void);
/* Creates a set that starts with the templates of `base`, which must outlive it. */
struct template_set *template_set_derive(const struct template_set *base);
void template_set_free(struct template_set *s);

/* Adds the defines of a file to the set, and the file's remaining text as a template called `name`
 * (the file's base name). A template with only white space and comments does not replace an
 * existing one. On failure, the set is unchanged and the error has the form "template:
 * NAME:LINE:COLUMN: message". */
MUST_CHECK int template_set_add(struct template_set *s, struct str name, struct str text,
                                struct err *err);

/* Returns a hash of the set's content. Sets built from the same files in the same order have the
 * same hash. */
uint64_t template_set_hash(const struct template_set *s);

/* Adds the default templates that configurations rely on, such as slack.default.title and
 * email.default.html. Call this before adding files, so that the files can override them. */
void template_set_add_defaults(struct template_set *s);

/* Parses a template string from the configuration. Its defines are visible only to itself. The set
 * must outlive the template and must not change while the template exists. */
MUST_CHECK int template_parse(struct template **ret, const struct template_set *s, struct str text,
                              struct err *err);
/* Works like template_parse for an HTML template, in which each value is escaped for its context as
 * in Go's html/template. It also fails if a context is ambiguous or does not allow a value. Such
 * errors have the form "html/template:NAME:LINE:COLUMN: message". */
MUST_CHECK int template_parse_html(struct template **ret, const struct template_set *s,
                                   struct str text, struct err *err);
/* template_check validates the syntax of a template in the configuration. TEMPLATE_BUILTINS allows
 * only Go's built-in functions, as Alertmanager does for some settings. */
enum template_functions { TEMPLATE_ALL, TEMPLATE_BUILTINS };
MUST_CHECK int template_check(struct str text, enum template_functions functions, struct err *err);
void template_free(struct template *t);

/* The reason in an -ENXIO error consists of TEMPLATE_USER_PREFIX, the user's name,
 * TEMPLATE_NO_CONTACT and the quoted name of the contact. check-config searches for these parts. */
#define TEMPLATE_USER_PREFIX "user "
#define TEMPLATE_NO_CONTACT " has no contact named "

/* Renders a template into the arena. On failure, *ret holds the output produced so far, because
 * some integrations send it anyway.
 *
 * Errors have the form `template: NAME:LINE:COLUMN: executing "TEMPLATE" at <expression>: reason`.
 * Lines are counted from 1, and columns in bytes from 0. Returns -E2BIG if a limit other than the
 * depth is exceeded, -EDOM if a function or method rejects its arguments, and -ENXIO if the
 * template uses a contact that the user does not have. */
MUST_CHECK int template_render(const struct template *t, struct tv data,
                               const struct template_env *env, struct arena *a, struct str *ret,
                               struct err *err);

/* template_execute parses and renders a template in one call, as text or as HTML. *ret is empty if
 * the template is empty or cannot be parsed. */
enum template_mode { TEMPLATE_TEXT, TEMPLATE_HTML };
MUST_CHECK int template_execute(const struct template_set *s, enum template_mode mode,
                                struct str text, struct tv data, const struct template_env *env,
                                struct arena *a, struct str *ret, struct err *err);
