/* Converts the rows of an edge's database from formats 1 and 2. */
#pragma once

#include "common/base/row_migration.h"

void edge_migrate_row(struct row_migration *m, struct row_op *row);
