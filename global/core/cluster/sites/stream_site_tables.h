/* Owns the tables of streams and sites. They record each edge's identity, this node's position in
 * each stream, and which streams are silent.
 *
 * A stream is bound to the (site, group, node) of the first certificate that uses it. A site is
 * created with its first stream. Streams are deleted only to make room or together with their site
 * (see stream_eviction.h), and sites only on request.
 *
 * A stream becomes silent exactly silent_after after its last authenticated request, or after the
 * start of this process if that is later. */
#pragma once

#include "common/base/heap.h"
#include "common/base/id_map.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/config/config_hashes.h"
#include "common/core/engine/engine.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/cluster/sites/hubs.h"

struct global;
struct standby_report;
struct streams;

struct streams *streams_new(void);
void streams_free(struct global *g);

TAILQ_HEAD(mirror_links, mirror_link);

#define DELETED_STREAM_ROW_PREFIX "deleted/"
#define STREAM_BOOT_MAX 32
#define STREAM_URL_MAX 255
#define STREAM_PEERS_MAX 16 /* Maximum number of other global nodes in a heartbeat. */
/* Maximum number of uncommitted positions per stream. Beyond that, the oldest is dropped, because
 * the next one includes it. */
#define STREAM_UNCOMMITTED_MAX 16
#define STREAMS_PER_SITE_MAX 64        /* Beyond this, the site's silent streams are evicted. */
#define STREAMS_LIVE_PER_SITE_MAX 1024 /* Prevents one site from filling the whole table. */
#define SILENT_AFTER_MS (90 * MS_PER_S)

struct stream_peer { /* Another global node, as reported by an edge. */
    char name[IDENTITY_NAME_MAX + 1];
    int64_t heard_mono_ms; /* When that node last responded to the edge, on this node's clock. */
};

/* Result of the last comparison of a clock. A skewed clock is only CLOCK_SUSPECT at first, because
 * other edges may not have reported their clocks yet. It becomes CLOCK_WRONG if the skew
 * persists. */
enum clock_verdict { CLOCK_UNKNOWN, CLOCK_RIGHT, CLOCK_SUSPECT, CLOCK_WRONG };

/* The steps by which an edge that sends nothing becomes disconnected. See site_liveness.h. */
enum contact_state { CONTACT_CONNECTED, CONTACT_PROBE_DUE, CONTACT_PROBED, CONTACT_LOST };

/* The state of health/contact_alarms.c for a site or an edge. */
struct contact_alarm {
    int64_t since_mono_ms; /* The time without contact is counted from here at the earliest. */
    enum { CONTACT_ALARM_UNKNOWN, CONTACT_ALARM_OFF, CONTACT_ALARM_ON } state;
};

struct site {
    char name[IDENTITY_NAME_MAX + 1];
    TAILQ_HEAD(, stream) streams; /* Sorted by node name, then by uuid. */
    size_t streams_n;
    bool has_groups;       /* The site has had a stream outside the default edge group. */
    bool silent;           /* No stream of the site has sent a request for silent_after. */
    int64_t since_wall_ms; /* When `silent` last changed, for display. */
    /* Time of the site's last request, or -1 if there was none since the process started. */
    int64_t last_heard_mono_ms;
    /* Time of the site's last request, or 0 if there was none. Updated only occasionally. */
    int64_t last_heard_wall_ms;
    bool was_long_unheard; /* At startup, this node had not heard from the site for silent_after. */
    int64_t outage_start_mono_ms; /* Start of the site's most recent outage. */
    /* End of the site's most recent outage, or 0 if there was none since the process started. */
    int64_t outage_end_mono_ms;
    bool duty; /* This node has the site's duty, as last reported to the incident code. */
    int64_t duty_since_mono_ms; /* When this node last gained the duty. */
    /* Another node has had the duty, or this process has lost it, so standby may have paged. */
    bool had_holder;
    bool took_over; /* Another node or standby served the site before this node's duty began. */
    /* This node's mirrors that are sent to the site's edges, ordered by version. */
    struct mirror_links mirrors;
    /* Records of what the site's edges did on standby, by id. Owned by standby/journal.h. */
    struct standby_report *standby;
    bool acks_await_backlog; /* See standby_ack_awaits_backlog. */
    bool has_new_acks;       /* They come from standby, and may need a notice to a team. */
    /* When the pages sent on standby are added to the timelines, or 0 if none are pending. */
    int64_t timeline_due_mono_ms;
    struct {           /* Owned by rosters/rosters.c. */
        uint64_t hash; /* Of the site's roster as of `revision`, or 0 if there is none to send. */
        uint64_t revision, pass;
        bool is_too_large;
    } roster;
    UT_hash_handle hh;
    /* Directive version at which the long polls of the site's edges were last checked. */
    uint64_t woken_ver;
    struct contact_alarm alarm;
};

/* What an edge reports about itself in its heartbeats. */
struct edge_report {
    unsigned protocol; /* 0 if it is not known yet. */
    bool short_lease;  /* Fast failover is enabled. This member is not stored in the database. */
    bool snapshots;    /* The edge shares its local alerts and silences. */
};

struct stream {
    char uuid[STREAM_UUID_MAX + 1];
    struct site *site;
    char group[IDENTITY_NAME_MAX + 1];
    char node[IDENTITY_NAME_MAX + 1];
    TAILQ_ENTRY(stream) site_link;

    /* `at` is the position applied in memory, and `stored` is the position known to be durable.
     * Only `stored` is reported to the edge, and it must never fall behind a receipt. The array
     * below holds the positions in between, whose transactions have not been committed yet. */
    struct stream_position at, stored;
    struct {
        uint64_t txn;
        struct stream_position at;
    } uncommitted[STREAM_UNCOMMITTED_MAX];
    size_t uncommitted_n;
    /* Links the stream into streams.dirty while it has uncommitted positions. */
    TAILQ_ENTRY(stream) dirty_link;

    /* The position up to which peers have relayed the rows. It is neither stored nor reported to
     * the edge, so the edge still delivers every row itself. */
    struct stream_position relayed;
    uint64_t revision; /* The streams_revision of the last change that the relay passes on. */

    /* Time of the last request, or -1 if there was none since the process started. */
    int64_t last_heard_mono_ms;
    bool is_relayed;        /* That request went to a peer, which has relayed it. */
    int64_t direct_mono_ms; /* Time of the last request to this node, or 0. */
    /* When the stream became live after being silent. Reset to 0 when it has caught up. */
    int64_t reconnected_mono_ms;
    bool silent; /* No request has arrived for silent_after. Stored in the database. */
    struct edge_report reported;
    /* The address of the edge's web interface, or "" if it is unknown or the edge has no standby
     * steps. Both fields are stored in the database. */
    char standby_url[STREAM_URL_MAX + 1];
    bool lacks_standby;
    /* Value of streams.silences when the stream last became silent, or 0 if it never did. */
    uint64_t silence_order;
    struct heap_node silence; /* Timer that marks the stream as silent. */
    enum contact_state contact;
    /* Timer for the next contact state, or for the end of a disconnected edge's suppression. */
    struct heap_node contact_timer;
    /* Until when the edge may lack resolves that it has missed, or 0. */
    int64_t catch_up_until_mono_ms;
    int64_t returned_wall_ms;  /* When the edge's last disconnection ended, or 0. */
    int64_t restarted_wall_ms; /* When the edge started, if it returned with this node, or 0. */
    struct contact_alarm alarm;
    /* Node that pages for the stream's edge group while it is unreachable, or "" if it is
     * reachable. See paging/unreachable_sites.h. */
    char unreachable_pager[IDENTITY_NAME_MAX + 1];
    bool digest_matched; /* A digest has confirmed the stream's reports since this node started. */

    /* Values from the edge's last heartbeat. */
    char boot[STREAM_BOOT_MAX + 1];
    char holder[IDENTITY_NAME_MAX + 1];
    /* The edge that grants the site's duty, as far as this edge knows. */
    char granter[IDENTITY_NAME_MAX + 1];
    /* Holder that the edge reported before it restarted. That node may still have a term. */
    char former_holder[IDENTITY_NAME_MAX + 1];
    int64_t former_until_mono_ms; /* Latest possible end of the term of `former_holder`. */
    bool settled;
    uint64_t high, firing;
    /* Epoch that `high` refers to, or 0 if the stream has sent no heartbeat since it was last
     * silent. */
    uint64_t high_epoch;
    bool clock_known; /* The edge reports its clock. See clock_skew.h. */
    enum clock_verdict clock_verdict;
    int64_t clock_ahead_ms; /* How far the edge's machine clock is ahead of this machine's. */
    int64_t time_ahead_ms;  /* How far the edge's corrected time is ahead of this node's. */
    struct stream_peer peers[STREAM_PEERS_MAX];
    size_t peers_n;
    struct config_hashes config; /* Not keyed, so they must never be stored, shown or sent on. */
    struct {                     /* Owned by rosters/rosters.c. */
        uint64_t hash; /* Of the roster that the edge has reported, or that was sent to it since. */
        bool is_needed, is_due;
    } roster;
    /* The edge's logins and fixed standby recipients according to its last probe, one per line.
     * Both are NULL before the first probe. */
    char *logins, *standby_users;

    /* End of the term that this edge granted, or 0. See paging_duty_lease.h. */
    int64_t duty_until_mono_ms;
    int64_t send_until_mono_ms; /* Until when a page may be started in that term. */
    int64_t yielded_mono_ms;    /* When this node last yielded. Older tokens grant no duty. */
    struct heap_node duty;

    /* The edge has stored all mirrors up to this version of this node's directive epoch. */
    uint64_t confirmed_ver;
    uint64_t poll_request; /* Request id of the pending long poll, or 0 if there is none. */
    uint64_t poll_since;   /* The pending long poll asks for the versions after this one. */
    struct heap_node poll; /* Deadline for responding to the pending long poll. */
    /* The ID of a probe that the next response to a long poll asks for, or 0. */
    uint64_t probe_request;
    int64_t probe_asked_mono_ms; /* When a probe was last requested. */

    struct edge_hub_sites hub;
    struct edge_snapshot *snapshot; /* Owned. NULL unless the edge has sent one. */

    /* All reports of this stream, firing or resolved, oldest first. */
    TAILQ_HEAD(, report) reports;
    struct id_map reports_by_fp;
    size_t firing_n, doubted_n;
    UT_hash_handle hh;
    uint64_t number; /* Increases in the order in which the streams were first used. */
};

/* Returns NULL if the site is unknown. */
struct site *site_find(const struct global *g, struct str name);
/* Returns NULL if the stream is unknown. */
struct stream *stream_find(const struct global *g, struct str uuid);
/* Iterates over all sites in order of first use. */
struct site *site_first(const struct global *g);
struct site *site_next(const struct site *s);
size_t site_count(const struct global *g);
size_t site_silent_count(const struct global *g);
size_t stream_count(const struct global *g);
uint64_t stream_evicted_count(const struct global *g);
/* Iterates over all streams in order of first use. */
struct stream *stream_first(const struct global *g);

static inline struct stream *stream_next(const struct stream *s)
{
    return s->hh.next;
}

/* Returns the rows that this node knows, whether from the edge or from a peer. */
static inline const struct stream_position *stream_known(const struct stream *s)
{
    bool is_ahead = s->relayed.epoch != s->at.epoch ? s->relayed.epoch > s->at.epoch
                                                    : s->relayed.cursor > s->at.cursor;

    return is_ahead ? &s->relayed : &s->at;
}

bool stream_uuid_valid(struct str uuid);
/* Returns a nonzero hash of the IDs of all streams, which does not depend on their order. */
uint64_t streams_hash(const struct global *g);
/* Returns a positive number that increases with each call of stream_revise. */
uint64_t streams_revision(const struct global *g);
/* Notes a change that the relay must pass on. */
void stream_revise(struct global *g, struct stream *s);

/* Returns whether two streams of one site belong to the same edge group. Each group assigns paging
 * duty and enters standby independently. */
static inline bool stream_same_group(const struct stream *a, const struct stream *b)
{
    return a == b || strcmp(a->group, b->group) == 0;
}

/* Returns whether two streams of one site come from the same edge, with different databases. */
static inline bool stream_same_edge(const struct stream *a, const struct stream *b)
{
    return stream_same_group(a, b) && strcmp(a->node, b->node) == 0;
}

/* Returns whether the stream is the first one of its edge group. Use it to visit each group once.
 */
bool stream_is_first_of_group(const struct stream *of);

/* Returns the stream that the request names, and marks the stream and its site as live. The first
 * use binds the stream to the client's certificate. If the request is rejected, sends the error
 * response (400, 403 foreign_stream or 503 too_many_streams), counts it and returns NULL. */
struct stream *stream_open(struct global *g, const struct engine_request *r, struct str uuid,
                           struct out *out);

/* Returns the stream that a peer has relayed, and creates it if necessary. Returns NULL if the
 * stream belongs to another edge, if there is no room, or if it is silent and this node has
 * deleted it. */
struct stream *stream_adopt(struct global *g, struct str uuid, const struct identity *edge,
                            bool silent, struct out *out);

/* Stores the stream after `at` has changed, and tracks the new position until it is durable. */
void stream_changed(struct global *g, struct stream *s, struct out *out);
void stream_put(struct stream *s, struct out *out);
/* Sets what the edge has reported about standby, and returns whether that has changed. Ignores a
 * URL that is invalid or too long. */
bool stream_set_standby(struct stream *s, bool has_steps, struct str url);
/* Deletes a stream and its row. The stream must have no reports. */
void stream_delete(struct global *g, struct stream *s, struct out *out);
/* Deletes a site that has no streams, and its row. No other module may still refer to it. */
void site_forget(struct global *g, struct site *site, struct out *out);
bool stream_restore(struct global *g, const struct row_op *row);
bool deleted_stream_restore(struct global *g, struct str key);
bool site_restore(struct global *g, const struct row_op *row);

void streams_start(struct global *g); /* Starts the silence timers of all streams. */
/* Advances each stream's `stored` position. All transactions up to deferred_stored_txn are
 * durable. */
void streams_on_stored(struct global *g);

/* Sets the time by which the stream's long poll must be answered. */
void stream_poll_set_due(struct global *g, struct stream *s, int64_t at_mono_ms);
/* Forgets the long poll, because it was answered or its client has disconnected. */
void stream_poll_end(struct global *g, struct stream *s);
/* Returns a stream whose long poll must be answered now, or NULL. */
struct stream *stream_poll_first_due(const struct global *g);
/* Returns the earliest monotonic deadline of any stream's silence timer, duty term or long poll. */
int64_t streams_next_ms(const struct global *g);

void edge_report_write(struct json_writer *w, struct edge_report r);
/* `protocol` is the default for a missing number. */
struct edge_report edge_report_read(const struct json_view *o, unsigned protocol);
/* Returns whether the report has changed. */
bool stream_set_report(struct stream *s, struct edge_report r);
