/* Compares the failed checks of a run with the list of known failures. See ../README.md. */
#pragma once

#include "common/base/str.h"

/* Follows the name of a check whose page was missed, and not just late. */
#define NEVER_SENT ".never_sent"

struct known_failure {
    char check[64];
    char arguments[96]; /* The simulator's arguments that select the run. */
};

struct known_failures {
    struct known_failure *v;
    size_t n, cap;
};

struct failed_checks {
    char **v;
    size_t n, cap;
};

/* Adds the file's entries to the list. Prints the reason and returns false if one is invalid. */
bool known_failures_read(const char *path, struct known_failures *list);
/* Returns whether exactly the listed checks of the run have failed. Otherwise, prints the entries
 * to add and to remove. */
bool known_failures_match(const struct known_failures *list, const char *arguments,
                          const struct failed_checks *failed);

/* Returns false if the set already has the check. */
bool failed_checks_add(struct failed_checks *failed, const char *check);
void failed_checks_clear(struct failed_checks *failed);
