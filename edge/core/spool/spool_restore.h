/* Rebuilds the spool from the store at startup. */
#pragma once

#include "common/base/now.h"

struct engine_start;
struct out;
struct row_op;
struct spool;

/* META rows "stream" and "spool", and SPOOL rows. A row that does not parse is dropped and counted
 * as damage: the epoch is then raised at start. */
void spool_restore(struct spool *s, const struct row_op *row, struct now now);
/* Makes the stream when there is none; raises the epoch when the store has lost rows. */
void spool_start(struct spool *s, const struct engine_start *start, struct now now,
                 struct out *out);
