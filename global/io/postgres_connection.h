/* A PostgreSQL connection for use on a thread that is allowed to block. Every wait has a timeout
 * and ends immediately when `stop_fd` becomes readable. Any error other than -EEXIST and -EBADMSG
 * closes the connection. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"

/* Applies per server. connect_timeout in the connection string overrides it. */
#define POSTGRES_CONNECT_TIMEOUT_MS (10 * MS_PER_S)
#define POSTGRES_QUERY_TIMEOUT_MS (60 * MS_PER_S)

struct postgres_link;

/* Connects to the database. `dsn` must already be validated. `name` is the default application
 * name, which the server shows in its list of sessions. */
MUST_CHECK int postgres_link_open(const char *dsn, const char *name, int stop_fd,
                                  struct postgres_link **ret, struct err *err);
void postgres_link_close(struct postgres_link *l); /* Accepts NULL. */
bool postgres_link_is_open(const struct postgres_link *l);

/* Runs a statement and appends the first value of the first result row to *ret, unless `ret` is
 * NULL. If there are no parameters, `sql` may contain several statements.
 *
 * Returns -EEXIST for a unique violation, -EBADMSG if PostgreSQL rejects the data, and -ECANCELED
 * if `stop_fd` became readable. If the connection broke, it is unknown whether the statement was
 * executed. */
MUST_CHECK int postgres_link_query(struct postgres_link *l, const char *sql,
                                   const char *const *params, size_t params_n, struct buf *ret,
                                   struct err *err);
/* Appends the host and the database name, for example "db.example.org tocsin". */
void postgres_link_add_location(const struct postgres_link *l, struct buf *b);
