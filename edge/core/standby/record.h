/* Stores, sends and merges the records of this edge's standby incidents. The record and its
 * encoding are defined in common/core/escalation/standby_record.h. */
#pragma once

#include "common/core/escalation/standby_record.h"

struct edge;
struct out;
struct row_op;
struct standby;
struct standby_incident;

/* A row of the store; before the start. False: it cannot be read. */
bool standby_restore_record(struct edge *e, struct standby *s, const struct row_op *row,
                            struct now now);

/* For others: the text of the store, and how long ago it was. Read, its times are by our clock.
 * paged: with the pages, for global nodes. */
void standby_write(struct json_writer *w, const struct standby_incident *i, bool paged,
                   struct now now);
void standby_put(struct standby_incident *i, struct out *out);
/* Of this edge's doing: stored, and told to the others. */
void standby_changed(struct standby *s, struct standby_incident *i, struct out *out);
/* What another edge, or the store, says. False: it is no news. */
bool standby_merge(struct edge *e, struct standby *s, const struct standby_record *r,
                   struct str title, struct now now, struct out *out);
