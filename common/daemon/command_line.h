/* Splits a command line into flags and arguments with getopt_long, for the daemons and tocsinctl.
 * It accepts --name=value, --name value, --name and --no-name, and short flags such as -q, -sq,
 * -o json and -ojson. Flags can follow arguments. Names cannot be abbreviated. */
#pragma once

#include "common/base/arena.h"

struct flag {
    const char *name; /* Without the dashes. */
    char letter;      /* Short name, or 0 if there is none. */
    /* If false, the flag is a switch. It has a --no- form and never consumes the next argument. */
    bool needs_value;
};

enum command_token_kind {
    COMMAND_FLAG,
    COMMAND_ARGUMENT,
    COMMAND_END_OF_FLAGS, /* "--" */
    COMMAND_UNKNOWN_FLAG,
    COMMAND_MISSING_VALUE
};

struct command_token {
    enum command_token_kind kind;
    const char *text; /* The element of argv that contains the token. */
    size_t flag;      /* Index in the table, for COMMAND_FLAG and COMMAND_MISSING_VALUE. */
    bool negated;
    const char *value; /* NULL for a switch, unless it is written as --name=value. */
};

struct command_line {
    struct command_token *v;
    size_t n;
};

/* Returns the tokens up to and including the first error. `argv` does not include the program's
 * name, and the tokens point into its strings. If two flags have the same name or letter, the first
 * one is used. This function is not thread-safe. */
struct command_line command_line_split(const struct flag *flags, size_t flags_n, int argc,
                                       char *const *argv, struct arena *a);
