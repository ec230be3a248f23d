/* Internal declarations shared by db.c (opening, schema, transactions), rows.c (the rows table) and
 * migrate.c. */
#pragma once

#include "common/io/store/db.h"

/* `place` is an explicit alias for the rowid. Without an alias, VACUUM would renumber the rows. */
#define STORE_ROWS_COLUMNS \
    "(kind INTEGER NOT NULL, key BLOB NOT NULL, seq INTEGER NOT NULL, value BLOB NOT NULL," \
    " crc INTEGER NOT NULL, place INTEGER PRIMARY KEY) STRICT"

/* The high bits of a rowid hold the row's shelf, which is its kind capped at STORE_SHELF_LAST, so
 * rows of one kind are stored together. The low STORE_NUMBER_BITS bits hold an increasing
 * counter. */
#define STORE_NUMBER_BITS 48
#define STORE_SHELF_LAST 32767

int store_db_fail(const struct store_db *d, int rc, const char *what, struct err *err);
int store_db_run(struct store_db *d, const char *sql, struct err *err);
int store_db_query_number(struct store_db *d, const char *sql, int64_t *ret, struct err *err);
/* Sets the format of the database as part of the current transaction. */
int store_db_set_version(struct store_db *d, int64_t version, struct err *err);
/* Executes and resets a statement that returns no rows. */
int store_db_step(struct store_db *d, sqlite3_stmt *stmt, const char *what, struct err *err);

uint32_t store_row_crc(uint32_t kind, struct str key, uint64_t seq, struct str value);
void store_db_clear_rowid_map(struct store_db *d);
