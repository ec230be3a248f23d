/* Creates and upgrades the history tables in PostgreSQL. */
#pragma once

#include "global/io/postgres_connection.h"

/* Installs the schema if it is missing or outdated. A lock ensures that only one node changes it at
 * a time. Changes are only additive, so nodes of an earlier version can keep writing. */
MUST_CHECK int postgres_schema_ensure(struct postgres_link *l, struct err *err);
