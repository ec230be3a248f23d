/* Internal definitions of the uplink. uplink.c handles the life cycle and dispatches responses,
 * batches.c sends spool rows, heartbeat.c sends heartbeats, anti_entropy.c compares digests, and
 * mirror_relay.c exchanges mirrors. status.c, clock_samples.c and metrics.c report the state. */
#pragma once

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/rand.h"
#include "common/base/vec.h"
#include "common/core/api/api_v2_common.h"
#include "edge/core/config/config.h"
#include "edge/core/spool/spool_batch.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/uplink.h"

struct edge_mirrors;
struct out;
struct spool;

#define UPLINK_ERROR_MAX 240
/* An unchanged error is logged again after this time. */
#define UPLINK_ERROR_LOG_MS (10 * MS_PER_MIN)
#define UPLINK_BATCH_ROWS 2000
/* Maximum number of alerts listed in the ledger row for one receipt. */
#define UPLINK_RECEIPT_ALERTS_MAX 10000
/* Size limit of batch and journal bodies, so that they can be transferred within the timeout. */
#define UPLINK_BODY_BYTES_MAX MIB(1)
#define UPLINK_BODY_BYTES_MIN KIB(4)
#define UPLINK_TIMEOUT_MS (5 * MS_PER_S)
#define UPLINK_POLL_TIMEOUT_MS (30 * MS_PER_S)
#define UPLINK_BACKOFF_MIN_MS 500
#define UPLINK_BACKOFF_MAX_MS (30 * MS_PER_S)
/* If a node's first response after an outage takes longer than this, many other edges are probably
 * reconnecting too. */
#define UPLINK_OVERLOADED_RESPONSE_MS 500
/* A node with at most this many edges never counts as overloaded, because it completes their TLS
 * handshakes quickly. */
#define UPLINK_OVERLOAD_EDGES 100
#define UPLINK_OVERLOADED_MS (30 * MS_PER_S)
/* Retry delay after an error that an immediate retry would not fix. */
#define UPLINK_HOLD_MS (60 * MS_PER_S)
/* If a node was unreachable for longer than this, its waiting rows become backlog. */
#define UPLINK_BACKLOG_MS (30 * MS_PER_S)
/* How long a rejection is remembered. Digests resend rejected rows every minute, so a lasting
 * problem renews it. */
#define UPLINK_REJECTED_MS (3 * MS_PER_MIN)
/* The uplink counts as down if rows have waited this long. */
#define UPLINK_DOWN_MS (60 * MS_PER_S)
/* The uplink counts as down if no node has responded for this long. */
#define UPLINK_SILENT_MS (5 * MS_PER_MIN)
/* A node that has accepted no rows for this long loses paging duty to a node that has them. */
#define UPLINK_STUCK_MS (60 * MS_PER_S)
/* The uplink counts as down if the duty holder has accepted no rows for this long and has not been
 * replaced. */
#define UPLINK_HOLDER_STUCK_MS (2 * MS_PER_MIN)
/* Maximum time that polling waits for a node to get its own mirrors back. */
#define UPLINK_OWN_WAIT_MS (30 * MS_PER_S)
#define UPLINK_RETRY_HEARTBEAT_MS (2 * MS_PER_S)
#define DIGEST_INTERVAL_MS (60 * MS_PER_S)
#define DIGEST_BUCKETS 256
#define DIGEST_REPAIR_MAX 2000 /* maximum number of alerts resent or resolved per digest */

/* The kinds of request that are sent to a global node. Each channel has at most one request in
 * flight. */
enum channel_kind {
    CHANNEL_BACKLOG,
    CHANNEL_LIVE,
    CHANNEL_HEARTBEAT,
    CHANNEL_DIGEST,
    CHANNEL_POLL,
    CHANNEL_JOURNAL,
    CHANNEL_RENEWAL,
    CHANNELS
};

struct channel {
    uint64_t send_id; /* ID of the request in flight, or 0 if there is none */
    int64_t next_ms;  /* earliest time for the next request */
    unsigned fails;   /* number of consecutive failures */
    bool held;        /* `next_ms` applies even if the node responds on another channel */
    int64_t sent_ms;
    uint64_t epoch; /* the spool's epoch when the request was sent */
    /* The node's cursor when the request was sent. A lower cursor in the response means that the
     * node has lost rows. */
    uint64_t cursor;
    /* For a batch, its last sequence number. For a digest, spool_high when it was sent. */
    uint64_t high;
    uint64_t from; /* first sequence number of a batch */
    size_t rows;   /* number of rows in a batch, or of mirrors in a journal */
    size_t bytes;  /* size of the request body, or 0 once it is known to have arrived */
};

struct uplink_fps {
    uint64_t *v;
    size_t n, cap;
};

struct uplink_node {
    char name[IDENTITY_NAME_MAX + 1];
    struct str url; /* borrowed from the configuration */
    struct channel channels[CHANNELS];
    /* When the node last responded to any request. Initially the time of startup or of its
     * addition. */
    int64_t last_answer_ms;
    /* Number of edges that the node serves, from its last heartbeat response. 0 if not reported. */
    uint64_t edges;
    bool accepts_snapshots; /* From the node's last heartbeat response. */
    bool wants_hub_sites;   /* That response has asked for the list of reports_for. */
    /* State for sending resolutions first to a node that has too many alerts (see
     * send_resolves_first). */
    struct resolves_first {
        uint64_t epoch, last;
        int64_t again_ms;
    } ends;
    /* Until this time, the node counts as overloaded (see channel_has_turn). */
    int64_t overloaded_until_ms;
    bool reachable; /* the latest request to finish got a response */
    /* The latest error in reaching the node, or "" once a heartbeat has succeeded. */
    char last_error[UPLINK_ERROR_MAX];
    int64_t error_logged_ms;    /* when `last_error` was last logged */
    bool known;                 /* the node has reported its position in this edge's stream */
    int64_t clock_mono_ms;      /* when the node's clock was last measured, or 0 if never */
    int64_t clock_ahead_ms;     /* how far the node's system clock was ahead of the local one */
    int64_t clock_corrected_ms; /* the correction that the node adds to its own system clock */
    /* The node is back after more than UPLINK_BACKLOG_MS, so its waiting rows become backlog. */
    bool was_down;
    uint64_t cursor; /* the node has stored all rows up to this sequence number */
    /* The node has all rows up to here, though perhaps only in memory. 0 if not reported. */
    uint64_t taken;
    /* Since when the node has accepted none of its waiting rows, or TIME_NEVER if no rows are
     * waiting. */
    int64_t stuck_since_ms;
    uint64_t stuck_at;
    /* The range of rows ahead of the cursor that the node has received on the live lane. Both are 0
     * if there is none. */
    uint64_t window_from, window_to;
    /* Rows up to this sequence number are sent on the backlog lane. 0 if there is no backlog. */
    uint64_t boundary;
    /* Maximum number of rows per batch. Halved after a 413 response, and while searching for a row
     * that the node rejects. */
    size_t rows_max;
    struct spool_rejected rejected;
    /* When the node first and last rejected a row. `rejected_ms` is 0 if it has not done so
     * recently. */
    int64_t rejected_since_ms, rejected_ms;
    /* Nonzero if the node has lost rows. It is up to date again when its cursor reaches this value.
     * UINT64_MAX until a digest has determined the value. */
    uint64_t lost;
    /* Sequence number of the last row that a digest resent, or 0 if none was resent since the last
     * rejection. */
    uint64_t resent_seq;
    /* Approximate limit for the body size. Halved after a timeout, and doubled after a fast
     * response. */
    size_t bytes_max;
    /* The last digest matched and the node supports totals, so the next one omits its buckets. */
    bool digest_as_total;
    uint64_t probe; /* The ID of the last probe that the node has asked for, or 0. */
    bool echoed;    /* the heartbeat in flight carries a paging duty grant */
    /* The site's other live edge with the lowest name, according to this node. */
    struct edge_duty_other lowest;
    struct orphaned_alerts orphaned;
    /* The position up to which the next poll confirms the node's mirrors. */
    uint64_t poll_since, poll_epoch;
    /* The poll position that can be confirmed once `poll_txn` is committed. */
    uint64_t poll_pending_since, poll_pending_epoch;
    uint64_t poll_txn; /* the transaction that polling waits for, or 0 */
    int64_t poll_wait_until_ms;
    /* Since when the node has lacked mirrors that it published itself, or TIME_NEVER if it lacks
     * none. */
    int64_t lacks_own_since_ms;
    /* Maximum number of mirrors per journal request. Halved after each rejection. */
    size_t journal_max;
    bool invites_offers;            /* The `offer` field of the node's last journal receipt. */
    char boot[DUTY_BOOT_CHARS + 1]; /* boot ID of the node's process, for detecting restarts */
    /* sorted fingerprints that only the node had as firing in the last digest */
    struct uplink_fps suspects;
    struct {
        uint64_t batches, rows, receipts, heartbeats_failed, grants, digests, mismatches;
        uint64_t need_base, fenced, foreign, unknown_kind, bad_request, not_stored, other;
    } count;
};

struct uplink {
    const struct federation_config *config; /* borrowed; NULL without a federation */
    struct spool *spool;
    struct edge_mirrors *mirrors;
    struct edge_duty duty;
    struct uplink_standby_hooks standby;
    struct uplink_roster_hooks roster;
    struct rand rand;
    struct uplink_node *nodes[UPLINK_GLOBALS_MAX];
    size_t nodes_n;
    char node[IDENTITY_NAME_MAX + 1]; /* name of this edge */
    char boot[17];
    struct str external_url;
    int64_t resolve_timeout_ms;
    int64_t clock_corrected_ms; /* how far the wall time in `now` is ahead of the system clock */
    int64_t started_ms;
    bool started;
    bool clean_start;  /* The previous run shut down cleanly, and its database is complete. */
    bool lacks_alerts; /* The database had not settled since it was created or lost rows. */
    bool sent_settled;
    char *probe_request; /* The response that has asked for a probe, or NULL. */
    bool duty_known;     /* the database has a record of the last paging duty grant */
    char granted[IDENTITY_NAME_MAX + 1]; /* the node named in that record */
    char recorded_holder[IDENTITY_NAME_MAX +
                         1]; /* the duty holder that was last written to the ledger */
    uint64_t duty_txn;   /* The uncommitted transaction that stores the next duty holder, or 0. */
    int64_t duty_put_ms; /* when `duty_txn` was submitted */
    /* The newest transaction that writes mirrors, or 0 once it has been committed or rejected. */
    uint64_t mirrors_txn;
    /* The last commit has failed or is overdue, so polling must not wait for `mirrors_txn`. */
    bool is_store_stalled;
    /* At least `custody` nodes have all rows that were appended before this time. */
    int64_t delivered_until_ms;
    /* The next value of `delivered_until_ms`, which applies once `custody` nodes have the row
     * `mark_high`. */
    int64_t mark_ms;
    uint64_t mark_high;
    struct uplink_fps
        overruled; /* restored alerts that a global node knows to have resolved since */
    /* The database has rejected rows, so all rows are rewritten when it has room. */
    bool rows_lost;
    bool rewriting; /* the spool is being rewritten in slices, continuing at `rewrite_next_seq` */
    uint64_t rewrite_next_seq;
    struct {
        uint64_t epochs_raised, refreshed, denied, bad_answers, freed_early, mirrors_left_out;
    } count;
    bool lost; /* the database was found to have lost rows at startup */
    bool (*is_resolved)(uint64_t fp, void *arg);
    void *is_resolved_arg;
    orphan_check_fn check_orphan;
    void *check_orphan_arg;
};

/* Initializes `b` and `w`, and writes the start of a request body:
 * `{"v":1,"stream":…,"epoch":…`. */
void uplink_open_body(const struct uplink *u, struct buf *b, struct json_writer *w);
/* Sends a request on the given channel. `path` starts with '/'. `body` is NULL for a GET. Otherwise
 * its contents are moved to the output's arena. */
void uplink_send(struct uplink *u, struct uplink_node *n, enum channel_kind kind,
                 const char *method, struct str path, struct buf *body, struct now now,
                 struct out *out);
/* Returns whether the channel has no request in flight and its next request is due. */
bool channel_idle(const struct channel *c, struct now now);
/* Returns whether a batch, digest or journal may be sent to the node now. While the node is
 * overloaded by reconnecting edges, these requests are sent one at a time on the existing
 * connection. A new connection would wait behind the TLS handshakes of all other edges, and add to
 * the load. */
bool channel_has_turn(const struct uplink_node *n, struct now now);
void channel_ok(struct channel *c, struct now now);
/* Records a failure and delays the next request with exponential backoff. */
void channel_fail(struct uplink *u, struct channel *c, struct now now);
void channel_hold(struct channel *c, int64_t ms, struct now now);
/* Returns the highest sequence number up to which at least `custody` global nodes have all rows. */
uint64_t uplink_custody_cursor(const struct uplink *u);
void uplink_raise_epoch(struct uplink *u, uint64_t above, const char *cause, struct now now,
                        struct out *out);
/* Parses a response body as a JSON object in the output's arena. If the body is not an object,
 * counts and logs the error and returns NULL. */
const struct json_view *uplink_answer(struct uplink *u, const struct uplink_node *n,
                                      struct str body, struct out *out);
size_t uplink_index(const struct uplink *u, const struct uplink_node *n);
