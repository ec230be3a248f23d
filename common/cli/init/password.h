/* Reads and hashes passwords for "tocsinctl init" and "tocsinctl hash-password". */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

/* Reads one non-empty line from standard input. On a terminal, prints the prompt and hides the
 * input. */
MUST_CHECK int password_read(struct arena *a, const char *prompt, const char **ret,
                             struct err *err);
/* Computes the bcrypt hash that basic_auth_users expects. */
MUST_CHECK int password_hash(struct arena *a, const char *password, const char **ret,
                             struct err *err);
