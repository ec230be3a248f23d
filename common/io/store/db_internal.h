/* Between the files of a connection: store_db.c (opening, schema, transactions), store_rows.c (the
 * table of rows), store_upgrade.c (older schemas). */
#pragma once

#include "common/io/store/db.h"

/* `place` is the rowid: VACUUM renumbers one that has no name. */
#define STORE_ROWS_COLUMNS \
    "(kind INTEGER NOT NULL, key BLOB NOT NULL, seq INTEGER NOT NULL, value BLOB NOT NULL," \
    " crc INTEGER NOT NULL, place INTEGER PRIMARY KEY) STRICT"

/* A rowid: the kind, or the last shelf for any greater one; then a number that rises. */
#define STORE_NUMBER_BITS 48
#define STORE_SHELF_LAST 32767

int store_db_fail(const struct store_db *d, int rc, const char *what, struct err *err);
int store_db_run(struct store_db *d, const char *sql, struct err *err);
/* Runs a statement that gives no rows, and resets it. */
int store_db_step(struct store_db *d, sqlite3_stmt *stmt, const char *what, struct err *err);

uint32_t store_row_crc(uint32_t kind, struct str key, uint64_t seq, struct str value);
void store_db_forget_places(struct store_db *d);

/* Outside a transaction; nothing happens to a database that is as this program makes them. */
int store_db_upgrade(struct store_db *d, struct err *err);
