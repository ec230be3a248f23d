/* The uplink handles all communication between this edge and the global nodes: batches of spool
 * rows, heartbeats, digests, polls for directives, and journals (see docs/formats/federation.md).
 * It owns the spool, the paging duty state and the mirror cache. It performs no I/O. The edge
 * passes the engine's inputs to it, and it adds requests and database rows to `out`.
 *
 * Each global node has one channel per kind of request, and two for batches. A channel has at most
 * one request in flight. A failed heartbeat is retried after about 2 s. Other failed requests are
 * normally retried with randomized exponential backoff (0.5 s to 30 s), which ends as soon as an
 * unreachable node responds to any request. A request with an unknown outcome is retried like a
 * failed one. That is safe, because a node ignores rows that it already has. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics_writer.h"
#include "edge/core/uplink/orphaned_alerts.h"

struct edge_duty;
struct federation_config;
struct json_view;
struct json_writer;
struct out;
struct spool;
struct uplink;

/* Callbacks into standby. The uplink sends the standby records to the global nodes in journal
 * requests, and delays a grant of paging duty for a limited time until the node has them. `node` is
 * the index of a global node in the configuration. All callbacks are required. */
struct uplink_standby_hooks {
    /* Returns whether the node lacks any standby record. */
    bool (*lacks_records)(size_t node, void *arg);
    /* Returns whether the records still lack the outcome of a page in flight, or a peer's
     * acknowledgement (I4). */
    bool (*is_incomplete)(struct now now, void *arg);
    /* Adds the standby records that the node lacks to the JSON object of a journal request. */
    void (*write_journal)(size_t node, struct now now, struct json_writer *w, void *arg);
    /* Called when a journal request has finished. If `ok` is false, its records must be sent
     * again. */
    void (*on_journal_done)(size_t node, bool ok, void *arg);
    /* Called when the nodes in the bit mask `nodes` may have lost records that they had
     * confirmed. */
    void (*on_receipts_lost)(unsigned nodes, void *arg);
    /* Called with a node's response to a poll for directives, which may contain the site key. */
    void (*on_directives)(const struct json_view *answer, struct out *out, void *arg);
    void *arg;
};

/* Callbacks into the stored roster. They are called only if the standby steps need a roster. */
struct uplink_roster_hooks {
    uint64_t (*hash)(void *arg); /* Returns 0 if the edge has no roster. */
    /* Called with a response to a poll for directives that contains a roster. */
    void (*on_roster)(const struct json_view *response, struct out *out, void *arg);
    void *arg;
};

/* `external_url` is the address of this edge, and is borrowed until uplink_free. */
struct uplink *uplink_new(struct uplink_standby_hooks standby, struct str external_url);
void uplink_free(struct uplink *u);
void uplink_set_roster_hooks(struct uplink *u, struct uplink_roster_hooks hooks);

/* Applies a configuration. The first call must come before any row is restored. `federation` is
 * borrowed until the next call or uplink_free. If it is NULL, the uplink keeps its rows but sends
 * nothing. `node` is the name of this edge, and `resolve_timeout_ms` comes from the Alertmanager
 * configuration. */
void uplink_configure(struct uplink *u, const struct federation_config *federation, struct str node,
                      int64_t resolve_timeout_ms, struct now now, struct out *out);
/* Restores a database row. Rows that do not belong to the uplink are ignored. */
void uplink_restore(struct uplink *u, const struct row_op *row, struct now now);
/* Starts the uplink. Call it after all rows have been restored and a federation has been
 * configured. Further calls do nothing. */
void uplink_start(struct uplink *u, const struct engine_start *start, struct now now,
                  struct out *out);
/* Returns whether the edge can be assumed to know every firing alert. That is true after a clean
 * restart, and otherwise once senders have had resolve_timeout plus a minute to repeat them. */
bool uplink_settled(const struct uplink *u, struct now now);
/* Returns true exactly once per run, on the first call after the edge has become settled (see
 * uplink_settled). */
bool uplink_now_settled(struct uplink *u, struct now now, struct out *out);
/* Sends the requests that are due, and returns the next wake-up time (monotonic). Call it at the
 * end of every step, regardless of the input. */
int64_t uplink_run(struct uplink *u, struct now now, struct out *out);
/* Handles the result of an outgoing request. Returns false if the uplink did not send that
 * request. */
bool uplink_delivered(struct uplink *u, const struct engine_delivery *delivery, struct now now,
                      struct out *out);
void uplink_stored(struct uplink *u, uint64_t txn, enum store_result result, struct now now,
                   struct out *out);

/* Rewrites the uplink's rows after the database has rejected some, about `bytes_max` bytes of spool
 * rows per call. Returns true when nothing is left to write. Call it only while the database works
 * and its queue has room. */
bool uplink_rewrite_rows(struct uplink *u, size_t bytes_max, struct out *out);

/* Sets the callback that returns whether an alert is known to be resolved. If a digest shows that a
 * global node considers such an alert firing, the resolution is sent immediately. */
void uplink_set_is_resolved(struct uplink *u, bool (*is_resolved)(uint64_t fp, void *arg),
                            void *arg);
/* Sets the function that checks the alerts of disconnected peers. */
void uplink_set_orphan_check(struct uplink *u, orphan_check_fn check, void *arg);

/* Pops the fingerprint of an alert that should be resolved locally, because it was restored from a
 * database that had lost rows and a global node knows that it has resolved since. Returns false if
 * there is none. */
bool uplink_next_overruled(struct uplink *u, uint64_t *ret_fp);
/* Returns the spool, which is valid as long as the uplink exists. */
struct spool *uplink_spool(struct uplink *u);
/* Returns the paging duty state (paging_duty_grant.h), which is valid as long as the uplink exists.
 */
struct edge_duty *uplink_duty(struct uplink *u);
/* Returns a counter that increases whenever a new or newer mirror arrives. */
uint64_t uplink_mirrors_received(const struct uplink *u);
/* Calls `fn` for each cached mirror, from any global node, that was received at or after
 * `since_mono_ms`. */
void uplink_each_mirror(const struct uplink *u, int64_t since_mono_ms,
                        void (*fn)(struct str incident, struct str body, int64_t taken_mono_ms,
                                   void *arg),
                        void *arg);

/* Makes room in a full spool by freeing the rows that at least `custody` global nodes have. The
 * freed rows are counted and logged. */
void uplink_make_room(struct uplink *u, struct out *out);

uint64_t uplink_digest(const struct uplink *u);
