/* Parses command lines in Alertmanager's style: --name=value, --name value, --flag and --no-flag.
 * One table drives parsing, defaults and --help. Errors are printed to stderr as `PROGRAM: error:
 * …, try --help`. Repeating a flag is an error unless it is a list. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"

enum option_kind {
    OPTION_TEXT, /* Stored as const char *. */
    /* Stored as struct option_list. The flag can be repeated, and its first use replaces the
     * default. */
    OPTION_LIST,
    OPTION_BOOL,     /* Stored as bool. */
    OPTION_NUMBER,   /* Stored as int64_t. */
    OPTION_FLOAT,    /* Stored as double. */
    OPTION_DURATION, /* A Go duration, stored as int64_t milliseconds. */
    OPTION_SECONDS,  /* Like OPTION_DURATION, but a number without a unit means seconds. */
    OPTION_SIZE      /* Stored as uint64_t bytes. */
};

struct option_list {
    const char **v;
    size_t n, cap;
};

struct option_row {
    const char *name; /* Flag name without the leading dashes. */
    enum option_kind kind;
    void *value;
    const char *fallback; /* Default in command-line syntax, or NULL for the zero value. */
    const char *help;     /* One line of help text. */
};

struct option_program {
    const char *name, *summary, *commit;
    const struct option_row *rows;
    size_t rows_n;
};

enum options_result {
    OPTIONS_RUN,
    OPTIONS_DONE /* Help or version was printed, so exit with status 0. */,
    OPTIONS_BAD
};

/* Parses the command line. String values are borrowed from argv and from the table. */
enum options_result options_parse(const struct option_program *p, int argc, char **argv);
