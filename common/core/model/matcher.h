/* Label matchers of the form `name op value`, with Alertmanager's syntax and parser modes. There is
 * a classic parser and a UTF-8 parser. The default mode runs both and uses the classic result if
 * they differ.
 *
 * A missing label is treated as "", and a regular expression must match the whole value. */
#pragma once

#include "common/base/text/regex.h"
#include "common/core/model/labels.h"

#define FILTER_MATCHERS_MAX 256
/* Limit for the sum of regex_size over the matchers of a request. */
#define FILTER_REGEX_SIZE_MAX 250000
#define MATCHERS_TOO_COMPLEX \
    "the regular expressions are too complex; use fewer of them, or smaller repetition counts"

enum matcher_op { MATCH_EQ, MATCH_NE, MATCH_RE, MATCH_NRE };

enum matcher_mode { MATCHER_FALLBACK, MATCHER_CLASSIC, MATCHER_UTF8 };

/* Compatibility problem found while parsing a valid matcher in MATCHER_FALLBACK mode. The caller is
 * responsible for warning about it. */
enum matcher_note {
    MATCHER_FINE,
    MATCHER_INCOMPATIBLE, /* The UTF-8 parser rejected the input, so the classic result is used. */
    /* The parsers returned different results, and the classic result is used. */
    MATCHER_DISAGREEMENT
};

struct matcher {
    enum matcher_op op;
    enum matcher_note note;
    struct str name, value;
    struct regex *regex; /* Compiled regex for MATCH_RE and MATCH_NRE. Owned by the matcher. */
};

/* A list of matchers that must all match. The list owns its regexes. The strings live in the arena
 * that was passed to the parser. */
struct matchers {
    struct matcher *v; /* The capacity is n rounded up to a power of two. See matchers_add. */
    size_t n;
};

/* The parsing functions and matcher_make copy all strings into the arena and leave *ret unchanged
 * on failure. They only check syntax, so callers must validate label names with
 * label_name_valid_classic or label_name_valid_utf8. */

/* Parses a list such as {a="b",c!="d"} or a single matcher without braces, as used in configuration
 * files. Appends the matchers to *ret. */
MUST_CHECK int matchers_parse(struct str text, enum matcher_mode mode, struct arena *a,
                              struct matchers *ret, struct err *err);
/* Parses a filter typed by a user, which is either one matcher or several in braces. Appends the
 * matchers to *ret. Returns -E2BIG if the list then exceeds a limit for filters, in which case the
 * caller must still clear it. */
MUST_CHECK int matchers_parse_filter(struct str text, enum matcher_mode mode, struct arena *a,
                                     struct matchers *ret, struct err *err);
/* Parses exactly one matcher, as used in command-line arguments. */
MUST_CHECK int matcher_parse(struct str text, enum matcher_mode mode, struct arena *a,
                             struct matcher *ret, struct err *err);
MUST_CHECK int matcher_make(enum matcher_op op, struct str name, struct str value, struct arena *a,
                            struct matcher *ret, struct err *err);
void matcher_clear(struct matcher *m);   /* Frees the regex. */
void matchers_clear(struct matchers *m); /* Frees the regexes and empties the list. */
/* Appends `add` to the list, which takes ownership of its regex. The list must have started out
 * zeroed and been filled only by the functions in this header. */
void matchers_add(struct matchers *m, struct matcher add, struct arena *a);
/* Sorts by name, value and operator, which is the order used in route keys. */
void matchers_sort(struct matchers *m);

/* Returns whether the operator, name and value are all equal. */
bool matcher_eq(const struct matcher *a, const struct matcher *b);
bool matcher_matches(const struct matcher *m, struct labels l);
bool matchers_match(const struct matchers *m, struct labels l);
void matcher_add_text(struct buf *b, const struct matcher *m); /* Appends name="value", escaped. */
struct str matcher_text(const struct matcher *m, struct arena *a); /* At most 1 KiB. */
const char *matcher_op_text(enum matcher_op op);
void matchers_add_text(struct buf *b, const struct matchers *m); /* Appends {a="b",c="d"}. */
