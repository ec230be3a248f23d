/* Converts the rows of a global node's database from formats 1 and 2. */
#pragma once

#include "common/base/row_migration.h"

void global_migrate_row(struct row_migration *m, struct row_op *row);
