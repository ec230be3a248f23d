/* Connection strings of libpq, which mostly have a password: nothing said here repeats them. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"
#include "global/core/config/history_config.h"

#define POSTGRES_DSN_BYTES_MAX KIB(16)

struct _PQconninfoOption; /* libpq's */
/* What a connection string that libpq has taken apart says; "": nothing. all may be NULL. */
const char *postgres_dsn_value(const struct _PQconninfoOption *all, const char *keyword);

/* The one in force, from the configuration or its file, checked. */
MUST_CHECK int postgres_dsn_read(const struct postgres_config *c, struct buf *ret, struct err *err);

/* It has a password, and everybody on this machine may read the file in which it stands: its own or
 * config_file. */
bool postgres_dsn_is_public(const struct postgres_config *c, struct str dsn,
                            const char *config_file);
