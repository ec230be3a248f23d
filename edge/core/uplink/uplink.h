/* The uplink: everything between this edge and the global nodes. It owns the spool, the duty and
 * the mirrors, and speaks docs/formats/federation.md: batches in two lanes, heartbeats, digests,
 * directives, journal. Pure: inputs of the engine are passed on, sends and rows go into `out`.
 *
 * Per global node and lane one request is under way. A node that fails is retried after a random
 * time below a bound that doubles (0.5 s … 30 s); any answer of it ends the waiting. An ambiguous
 * outcome is a failure like others: the same seqs are sent again and are no-ops there. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics.h"

struct edge_duty;
struct federation_config;
struct json_view;
struct json_writer;
struct out;
struct spool;
struct uplink;

/* The uplink carries the standby records to the global nodes in its journal, and delays a grant of
 * the paging duty until the node has them. `node` is the index of a global node in the
 * configuration. All callbacks are required. */
struct uplink_standby_hooks {
    /* Returns whether the node lacks some record. */
    bool (*is_lacked)(size_t node, void *arg);
    /* Returns whether a page is in flight, whose outcome the nodes have yet to learn. */
    bool (*is_sending)(struct now now, void *arg);
    /* Adds the records that the node lacks to the JSON object of a journal request. */
    void (*write_journal)(size_t node, struct now now, struct json_writer *w, void *arg);
    /* The request has finished. If `ok` is false, its records have to be sent again. */
    void (*on_journal_done)(size_t node, bool ok, void *arg);
    /* These nodes, BIT(node) each, may have lost the records that they had confirmed. */
    void (*on_receipts_lost)(unsigned nodes, void *arg);
    /* A node has answered a poll for directives. The answer may contain the site key. */
    void (*on_directives)(const struct json_view *answer, struct out *out, void *arg);
    void *arg;
};

struct uplink *uplink_new(struct uplink_standby_hooks standby);
void uplink_free(struct uplink *u);

/* The first one comes before rows are restored, and later ones at any time. Lent until the next
 * call or uplink_free. node: our own name; resolve_timeout_ms as in Alertmanager's file.
 * `federation` may be NULL: then rows are kept and nothing is said.
 */
void uplink_configure(struct uplink *u, const struct federation_config *federation, struct str node,
                      int64_t resolve_timeout_ms, struct now now, struct out *out);
void uplink_restore(struct uplink *u, const struct row_op *row, struct now now); /* any kind */
/* After the rows, and after the first federation; a second start is a no-op. */
void uplink_start(struct uplink *u, const struct engine_start *start, struct now now,
                  struct out *out);
/* Once after every start: true as soon as the edge is settled. */
bool uplink_now_settled(struct uplink *u, struct now now);
/* Sends what is due; call it at the end of every step, whatever the input was. Returns the next
 * wake-up in mono_ms. */
int64_t uplink_run(struct uplink *u, struct now now, struct out *out);
/* false: the send is not ours */
bool uplink_delivered(struct uplink *u, const struct engine_delivery *delivery, struct now now,
                      struct out *out);
void uplink_stored(struct uplink *u, uint64_t txn, enum store_result result, struct now now,
                   struct out *out);

/* Rows that the store has refused are put again, about bytes_max of the spool's with each call:
 * true when there are none left. For when the store works and has room. */
bool uplink_put_again(struct uplink *u, size_t bytes_max, struct out *out);

/* Who knows whether an alert has ended, by the word of its source: then a global node that believes
 * otherwise is told so at once. */
void uplink_set_is_over(struct uplink *u, bool (*is_over)(uint64_t fp, void *arg), void *arg);

/* The next alert of which a global node knows that it has ended, while here only a store that has
 * lost rows says that it fires; false when there is none. */
bool uplink_next_overruled(struct uplink *u, uint64_t *ret_fp);
struct spool *uplink_spool(struct uplink *u);    /* lent, as long as the uplink lives */
struct edge_duty *uplink_duty(struct uplink *u); /* the same; duty.h */
/* Of all global nodes; those taken since. */
void uplink_each_mirror(const struct uplink *u, int64_t since_mono_ms,
                        void (*fn)(struct str incident, struct str body, int64_t taken_mono_ms,
                                   void *arg),
                        void *arg);

/* Frees what may be given up early; counted, logged. */
void uplink_make_room(struct uplink *u, struct out *out);

uint64_t uplink_digest(const struct uplink *u);
