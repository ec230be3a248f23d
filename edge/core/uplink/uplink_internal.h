/* What the files of the uplink share: uplink.c (life, dispatch), lanes.c (batches), heartbeat.c,
 * digest.c, relay.c (directives and journal). */
#pragma once

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/rand.h"
#include "common/base/vec.h"
#include "common/core/api/api_v2.h"
#include "edge/core/config/config.h"
#include "edge/core/spool/spool_row.h"
#include "edge/core/uplink/paging_duty.h"
#include "edge/core/uplink/uplink.h"

struct edge_mirrors;
struct json_object;
struct out;
struct spool;

#define UPLINK_WHY_MAX 240
#define UPLINK_WHY_MS (10 * MS_PER_MIN) /* the log has a cause again after so long */
#define UPLINK_BATCH_ROWS 2000
#define UPLINK_TAKEN_MAX 10000       /* alerts that the ledger names when a node has taken them */
#define UPLINK_BODY_BYTES_MAX MIB(1) /* of batches and journals: what a link carries in time */
#define UPLINK_BODY_BYTES_MIN KIB(4)
#define UPLINK_TIMEOUT_MS (5 * MS_PER_S)
#define UPLINK_POLL_TIMEOUT_MS (30 * MS_PER_S)
#define UPLINK_BACKOFF_MIN_MS 500
#define UPLINK_BACKOFF_MAX_MS (30 * MS_PER_S)
#define UPLINK_CROWDED_ANSWER_MS 500 /* of a node that is back: many others are connecting, too */
#define UPLINK_CROWD_EDGES 100       /* a node with no more has shaken their hands in that time */
#define UPLINK_CROWDED_MS (30 * MS_PER_S)
#define UPLINK_HOLD_MS (60 * MS_PER_S)     /* after an answer that trying again will not change */
#define UPLINK_BACKLOG_MS (30 * MS_PER_S)  /* unreachable for so long: what waits is backlog */
#define UPLINK_REFUSED_MS (3 * MS_PER_MIN) /* digests offer what was refused again each minute */
#define UPLINK_DOWN_MS (60 * MS_PER_S)     /* rows wait for so long: somebody is told */
#define UPLINK_SILENT_MS (5 * MS_PER_MIN)  /* no answer for so long: the same */
#define UPLINK_STUCK_MS (60 * MS_PER_S)    /* a node has taken none for so long: no duty for it */
#define UPLINK_HOLDER_STUCK_MS (2 * MS_PER_MIN) /* and nobody could follow it: somebody is told */
#define UPLINK_OWN_WAIT_MS (30 * MS_PER_S)      /* for a node to take back what it once said */
#define UPLINK_RETRY_HEARTBEAT_MS (2 * MS_PER_S)
#define UPLINK_LEASE_MIN_MS (30 * MS_PER_S) /* what the global nodes count */
#define DIGEST_INTERVAL_MS (60 * MS_PER_S)
#define DIGEST_BUCKETS 256
#define DIGEST_REPAIR_MAX 2000 /* rows said again in one round */

/* The conversations with one node; each has at most one request under way. */
enum channel_kind {
    CHANNEL_BACKLOG,
    CHANNEL_LIVE,
    CHANNEL_HEARTBEAT,
    CHANNEL_DIGEST,
    CHANNEL_POLL,
    CHANNEL_JOURNAL,
    CHANNELS
};

struct channel {
    uint64_t send_id; /* 0: nothing under way */
    int64_t next_ms;  /* not before */
    unsigned fails;   /* in a row */
    bool held;        /* next_ms stands whatever else the node answers */
    int64_t sent_ms;
    uint64_t epoch;  /* at sending: of the spool */
    uint64_t cursor; /* at sending: the node's, so that an older one in the answer means it lost
                        something */
    uint64_t high;   /* digest: of the spool at sending. Batches: `to` */
    uint64_t from;   /* batches */
    size_t rows;     /* batches and journals */
    size_t bytes;    /* of the body; 0 once it is known to have arrived */
};

struct uplink_node {
    char name[IDENTITY_NAME_MAX + 1];
    struct str url; /* lent by the configuration */
    struct channel channels[CHANNELS];
    int64_t last_answer_ms; /* of any request; the start when there was none */
    uint64_t edges;         /* that it has, by its last heartbeat; 0: it does not say */
    struct ends_ahead {     /* of a full node: see let_ends_pass */
        uint64_t epoch, last;
        int64_t again_ms;
    } ends;
    int64_t crowded_until_ms; /* see channel_has_turn */
    bool reachable;           /* the newest outcome was an answer */
    char
        why[UPLINK_WHY_MAX]; /* what is wrong with its heartbeats; "" when nothing is known to be */
    int64_t why_logged_ms;   /* when the log had it last */
    bool known;              /* a heartbeat told where it is with our stream */
    int64_t clock_mono_ms;   /* when a heartbeat's answer told its clock; 0: never */
    int64_t clock_ahead_ms;  /* by so much that was ahead of this machine's */
    int64_t clock_corrected_ms; /* … and the time that the node goes by, of its machine's */
    bool was_down; /* it came back after UPLINK_BACKLOG_MS: what waits becomes backlog */
    uint64_t cursor;
    uint64_t taken;         /* it has all rows up to here, if only in memory; 0: it does not say */
    int64_t stuck_since_ms; /* rows wait for it and it takes none; TIME_NEVER */
    uint64_t stuck_at;
    uint64_t window_from, window_to; /* 0, 0: none */
    uint64_t boundary; /* rows up to here go by the backlog lane; 0: there is no backlog */
    size_t
        rows_max; /* rows a batch: halved by 413, and while a row is looked for that it refuses */
    struct spool_refused refused;
    int64_t refused_since_ms, refused_ms; /* the first and the last of them; 0: none of late */
    uint64_t lost; /* its store is an older one, and it knows our alerts when it has the rows up to
                      there; UINT64_MAX: no digest has told yet; 0: it does */
    uint64_t offered; /* up to there a digest has said them again; 0: not since the last one */
    size_t bytes_max; /* about so much a body: halved by a time-out, doubled after quick ones */
    bool echoed;      /* the heartbeat under way carries the newest echo */
    struct edge_duty_other lowest;   /* the site's lowest-named other live stream as it sees it */
    uint64_t poll_since, poll_epoch; /* what the next poll confirms */
    uint64_t poll_news_since, poll_news_epoch; /* what it may confirm once poll_txn is stored */
    uint64_t poll_txn;                         /* 0: nothing waits */
    int64_t
        own_since_ms;   /* since when it lacks what it once said itself; TIME_NEVER: it does not */
    size_t journal_max; /* registers a journal: halved while it refuses them */
    char boot[DUTY_BOOT_CHARS + 1]; /* of its process */
    struct {
        uint64_t *v;
        size_t n, cap;
    } suspects; /* fps that fire there and not here, of the last round; sorted */
    struct {
        uint64_t batches, rows, receipts, heartbeats_failed, grants, digests, mismatches;
        uint64_t need_base, fenced, foreign, unknown_kind, bad_request, not_stored, other;
    } count;
};

struct uplink {
    const struct federation_config *config; /* lent */
    struct spool *spool;
    struct edge_mirrors *mirrors;
    struct edge_duty duty;
    struct uplink_standby_hooks standby;
    struct rand rand;
    struct uplink_node *nodes[UPLINK_GLOBALS_MAX];
    size_t nodes_n;
    char node[IDENTITY_NAME_MAX + 1]; /* our own name */
    char boot[17];
    int64_t resolve_timeout_ms;
    int64_t clock_corrected_ms; /* by so much `now` is ahead of this machine's clock */
    int64_t started_ms;
    bool started;
    bool whole_start; /* the store was clean and whole */
    bool sent_settled;
    bool duty_known;                     /* the store said who was granted last */
    char granted[IDENTITY_NAME_MAX + 1]; /* what it said */
    char told[IDENTITY_NAME_MAX + 1];    /* the ledger, of who has the duty */
    uint64_t duty_txn;                   /* the transaction that names the node to be granted */
    int64_t duty_put_ms;                 /* when it went to the store */
    uint64_t mirrors_txn; /* the newest with rows of mirrors; 0 when all are stored, or refused */
    int64_t taken_ms;     /* `custody` nodes have all rows that were kept until then */
    int64_t mark_ms;      /* the next such moment, once they have the row mark_high */
    uint64_t mark_high;
    struct {
        uint64_t *v;
        size_t n, cap;
    } overruled;    /* alerts that fire here only, by the word of a store that has lost rows */
    bool rows_lost; /* the store has refused rows: all are put again when it has room */
    bool putting;   /* those of the spool, in slices, from put_next_seq on */
    uint64_t put_next_seq;
    struct {
        uint64_t epochs_raised, refreshed, denied, bad_answers, freed_early, mirrors_left_out;
    } count;
    bool lost; /* the store had lost rows at the start */
    bool (*is_over)(uint64_t fp, void *arg);
    void *is_over_arg;
};

/* Begins `{"v":1,"stream":…,"epoch":…` in w over a fresh buffer b. */
void uplink_open_body(const struct uplink *u, struct buf *b, struct json_writer *w);
/* Sends the body (moved into the arena; NULL for GET) on the channel. path begins with '/'. */
void uplink_send(struct uplink *u, struct uplink_node *n, enum channel_kind kind,
                 const char *method, struct str path, struct buf *body, struct now now,
                 struct out *out);
bool channel_idle(const struct channel *c, struct now now); /* nothing under way, and due */
/* For all but heartbeats and polls. At a crowded node one goes after the other, on the connection
 * that stands: another one would wait behind all other edges' handshakes, and add to them. */
bool channel_has_turn(const struct uplink_node *n, struct now now);
void channel_ok(struct channel *c, struct now now);
void channel_fail(struct uplink *u, struct channel *c, struct now now); /* backs off */
void channel_hold(struct channel *c, int64_t ms, struct now now);
uint64_t uplink_custody_cursor(const struct uplink *u); /* `custody` nodes have all up to there */
bool uplink_settled(const struct uplink *u, struct now now);
void uplink_raise_epoch(struct uplink *u, uint64_t above, const char *cause, struct now now,
                        struct out *out);
/* Parses an answer's object; NULL (counted, logged) when it is none. json_object_put it. */
struct json_object *uplink_answer(struct uplink *u, const struct uplink_node *n, struct str body,
                                  struct out *out);
/* The same of one that may be large; it lies in the output's arena. */
const struct json_view *uplink_answer_view(struct uplink *u, const struct uplink_node *n,
                                           struct str body, struct out *out);
size_t uplink_index(const struct uplink *u, const struct uplink_node *n);
struct str uplink_arena_body(struct buf *b, struct out *out);
