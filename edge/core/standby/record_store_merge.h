/* The adapter between a standby incident's facts and its record, which all releases store, gossip
 * and upload. A record has the latest step and the latest answer, and each edge derives the End
 * facts from its own alerts. The record and its encoding are defined in
 * common/core/escalation/standby_record.h. The step, the acknowledgement and the covered alerts of
 * two records are merged independently. */
#pragma once

#include "common/core/escalation/standby_record.h"

struct edge;
struct out;
struct row_op;
struct standby;
struct standby_incident;

/* Puts the step that this edge has just taken into the record. */
void standby_export_step(const struct edge *e, struct standby_incident *i, struct now now);
/* Adds the record's step to the facts. If a new run is due, the step belongs to that run. */
void standby_import_step(const struct edge *e, struct standby_incident *i, struct now now);
bool standby_is_own_step(const struct edge *e, const struct standby_incident *i);
/* Returns whether the record's step was taken after an event that this edge saw at `mono_ms`. A
 * peer may have seen the same event slightly earlier. */
bool standby_step_follows(const struct edge *e, const struct standby_incident *i, int64_t mono_ms);
/* A step names the answer that it followed. Their ages decide only for a concurrent step and for
 * that of an older release. */
bool standby_step_follows_answer(const struct standby_incident *i);

/* Restores a database row of kind EDGE_ROW_STANDBY, before standby_start is called. */
void standby_restore_record(struct edge *e, const struct row_op *row, struct now now);

/* Writes the incident's record for another node. It includes the age of each event, so that the
 * reader can convert the times to its own clock. `with_pages` adds the page log, which only global
 * nodes need, and leaves out the messages. */
void standby_write_incident(struct json_writer *w, const struct standby_incident *i,
                            bool with_pages, struct now now);
/* Writes the incident's record to the database, and queues it for upload to all global nodes. */
void standby_store_incident(struct standby_incident *i, struct out *out);
/* Stores the record after a change made by this edge, and queues it to be sent to the peers. */
void standby_incident_changed(struct standby *s, struct standby_incident *i, struct out *out);
/* Returns false if the record contains nothing new. */
bool standby_merge_step_and_answer(struct edge *e, struct standby_incident *i,
                                   const struct standby_record *r, struct now now, struct out *out);
/* Merges a record from a peer, or from the database if `out` is NULL. Returns its incident, or NULL
 * if the record is invalid or there are too many incidents. Of an untrusted record, only the steps
 * are accepted, so that edges without a site key still take turns, but a forged acknowledgement
 * cannot stop the pages. */
struct standby_incident *standby_merge(struct edge *e, const struct json_view *o, bool is_trusted,
                                       struct now now, struct out *out);
