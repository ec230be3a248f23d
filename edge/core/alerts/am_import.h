/* Taking over what an Alertmanager knew: its silences and its notification log, from its snapshot
 * files (ENGINE_IMPORT); record by record also what peers send (edge_cluster.h). Merged as from a
 * peer: what is newer counts, what has expired is left. Once a file is through, a row says so, in
 * the last of its transactions: a crash before that begins again, which does no harm. */
#pragma once

#include "common/core/engine/engine.h"

struct arena;
struct edge;
struct edge_import;
struct metrics;
struct nflog_record;
struct out;
struct silence;

enum import_result { IMPORT_TAKEN, IMPORT_KNOWN, IMPORT_EXPIRED, IMPORT_INVALID, IMPORT_RESULTS };

struct edge_import *edge_import_new(void);
void edge_import_free(struct edge_import *import);

/* One record, of a file or of a peer: merged and stored. IMPORT_INVALID: *err says why. */
enum import_result edge_import_silence(struct edge *e, const struct silence *s, struct now now,
                                       struct out *out, struct err *err);
/* just_now: it is known to have been sent at this moment, whatever the clock says that dated it. */
enum import_result edge_import_entry(struct edge *e, const struct nflog_record *r, bool just_now,
                                     struct now now, struct arena *scratch, struct out *out,
                                     struct err *err);
struct str edge_import_result_name(enum import_result r);

void edge_import(struct edge *e, const struct engine_import *in, struct now now, struct out *out);
/* Returns whether the file has been imported completely, by this process or an earlier one. */
bool edge_import_is_done(const struct edge *e, enum import_file file);
void edge_import_restore(struct edge *e, struct str key, struct str value);
void edge_import_put_rows(struct edge *e, struct out *out); /* every row again */
void edge_import_metrics(const struct edge *e, struct metrics *m);

const char *edge_import_file_name(enum import_file file); /* in the data directory */
