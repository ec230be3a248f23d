/* Stores, serializes and merges the records of this edge's standby incidents. The record and its
 * encoding are defined in common/core/escalation/standby_record.h. The step, the acknowledgement
 * and the covered alerts of two records are merged independently. */
#pragma once

#include "common/core/escalation/standby_record.h"

struct edge;
struct json_view;
struct out;
struct row_op;
struct standby;
struct standby_incident;

/* Restores a database row of kind EDGE_ROW_STANDBY, before standby_start is called. Returns false
 * if the row cannot be parsed. */
bool standby_restore_record(struct edge *e, struct standby *s, const struct row_op *row,
                            struct now now);

/* Writes the incident's record for another node. It includes the age of each event, so that the
 * reader can convert the times to its own clock. `with_pages` adds the page log, which only global
 * nodes need, and leaves out the messages. */
void standby_write_incident(struct json_writer *w, const struct standby_incident *i,
                            bool with_pages, struct now now);
/* Writes the incident's record to the database, and marks it for upload to all global nodes. */
void standby_store_incident(struct standby_incident *i, struct out *out);
/* Stores the record after a change made by this edge, and queues it to be sent to the peers. */
void standby_incident_changed(struct standby *s, struct standby_incident *i, struct out *out);
/* Returns whether the record had a message that the incident lacked. */
bool standby_merge_messages(struct standby_incident *i, const struct json_view *record);
/* Merges a record from a peer or from the database, creating the incident if necessary. Returns
 * false if the record contains nothing new. */
bool standby_merge(struct edge *e, struct standby *s, const struct standby_record *r,
                   struct str title, struct now now, struct out *out);
