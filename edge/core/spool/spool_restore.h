/* Rebuilds the spool from the database at startup. */
#pragma once

#include "common/base/now.h"

struct engine_start;
struct out;
struct row_op;
struct spool;

/* Restores an EDGE_ROW_SPOOL or EDGE_ROW_RESOLVE row, or the EDGE_ROW_NODE row "stream" or "floor".
 * Other rows are ignored. A row that cannot be parsed is dropped and counted as damaged, which
 * makes spool_start raise the epoch. */
void spool_restore(struct spool *s, const struct row_op *row, struct now now);
/* Finishes the restore. Creates the stream if the database has none, and raises the epoch if the
 * database has lost rows. */
void spool_start(struct spool *s, const struct engine_start *start, struct now now,
                 struct out *out);
