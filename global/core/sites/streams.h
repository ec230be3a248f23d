/* Streams and sites: who speaks, where each stream stands, who is silent.
 *
 * A stream is bound to (site, group, node) of the first certificate that names it, and forgotten
 * only to make room (stream_room.h). Sites are made with their first stream and kept.
 *
 * Silence is counted from the last authenticated request of the stream, or from the start of this
 * process if that is later. It is known to the millisecond: at silent_after, not before. */
#pragma once

#include "common/base/heap.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/engine/engine.h"

struct global;
struct standby_done;
struct streams;

struct streams *streams_new(void);
void streams_free(struct global *g);

TAILQ_HEAD(mirror_links, mirror_link);

#define STREAM_UUID_MAX 36
#define STREAM_BOOT_MAX 32
#define STREAM_PEERS_MAX 16            /* other global nodes that a heartbeat may report */
#define STREAM_UNDER_WAY_MAX 16        /* of more, the oldest is left out: the next one covers it */
#define STREAMS_PER_SITE_MAX 64        /* beyond, the silent ones make room */
#define STREAMS_LIVE_PER_SITE_MAX 1024 /* no site takes the whole table */
#define SILENT_AFTER_MS (90 * MS_PER_S)

/* Where a node is with a stream. */
struct stream_position {
    uint64_t epoch;              /* 0: nothing received yet */
    uint64_t cursor;             /* every row up to here was received */
    uint64_t live_from, live_to; /* the window ahead of the cursor; live_to == 0: none */
};

struct stream_peer { /* another global node as this edge reports it */
    char name[IDENTITY_NAME_MAX + 1];
    int64_t heard_mono_ms; /* when the edge was last answered by it, on our clock */
};

/* What was made of it last. Others may not have told theirs yet: it is wrong when it stays so. */
enum clock_verdict { CLOCK_UNKNOWN, CLOCK_RIGHT, CLOCK_DOUBTED, CLOCK_WRONG };

struct site {
    char name[IDENTITY_NAME_MAX + 1];
    TAILQ_HEAD(, stream) streams; /* by node name, then uuid */
    size_t streams_n;
    bool silent;                /* no stream of it was heard for silent_after */
    int64_t since_wall_ms;      /* of `silent`, for people */
    int64_t last_heard_mono_ms; /* -1: not since the start of this process */
    int64_t last_heard_wall_ms; /* 0: never; stored now and then only */
    int64_t away_mono_ms;       /* the last time that it was not heard for a while: since when, */
    int64_t back_mono_ms;       /* … and until when; 0: not since the start of this process */
    bool duty;                  /* duty_until is in the future, as last told to the incidents */
    int64_t duty_since_mono_ms; /* since when it is so */
    char duty_from[IDENTITY_NAME_MAX + 1];    /* who had it before; "" as far as is known nobody */
    char other_holder[IDENTITY_NAME_MAX + 1]; /* the last that a stream named, since duty began */
    char unreachable_pager[IDENTITY_NAME_MAX + 1]; /* "" while it is reachable: unreachable.h */
    struct mirror_links mirrors;                   /* this node's that go to its edges, by ver */
    struct standby_done *standby; /* by id: what its edges did alone; standby.h's own */
    int64_t tell_mono_ms; /* … when their pages go into the timelines; 0: there are none */
    UT_hash_handle hh;
    uint64_t woken_ver; /* for which directive its edges' polls were looked at last */
};

struct stream {
    char uuid[STREAM_UUID_MAX + 1];
    struct site *site;
    char group[IDENTITY_NAME_MAX + 1];
    char node[IDENTITY_NAME_MAX + 1];
    TAILQ_ENTRY(stream) site_link;

    /* What memory has taken in, and what is known to be durable: only that is told, and it must
     * never fall behind a receipt. In between, the positions whose transactions are under way. */
    struct stream_position at, stored;
    struct {
        uint64_t txn;
        struct stream_position at;
    } under_way[STREAM_UNDER_WAY_MAX];
    size_t under_way_n;
    TAILQ_ENTRY(stream) dirty_link; /* in streams.dirty while under_way_n > 0 */

    int64_t last_heard_mono_ms; /* -1: not since the start of this process */
    int64_t back_mono_ms;       /* when it was heard after a silence; 0: not of late */
    bool silent;                /* as stored, too */
    uint64_t silence_order;     /* count of silences when it last fell silent; 0: never */
    struct heap_node silence;   /* deadline: last heard + silent_after */

    /* From its last heartbeat. */
    char boot[STREAM_BOOT_MAX + 1];
    char holder[IDENTITY_NAME_MAX + 1];
    char granter[IDENTITY_NAME_MAX + 1];       /* the site's edge that grants, as this one knows */
    char former_holder[IDENTITY_NAME_MAX + 1]; /* by the life before, which may have granted it … */
    int64_t former_until_mono_ms;              /* … a term that lasts until then at most */
    bool settled;
    uint64_t high, firing;
    uint64_t said_epoch; /* of `high`; 0: no heartbeat since it was last silent */
    bool clock_known;    /* clocks.h: it tells its clock */
    enum clock_verdict clock_verdict;
    int64_t clock_ahead_ms; /* its machine's of ours */
    int64_t time_ahead_ms;  /* the time that it goes by, of the one that we do */
    struct stream_peer peers[STREAM_PEERS_MAX];
    size_t peers_n;

    int64_t duty_until_mono_ms; /* duty.h; 0: none */
    struct heap_node duty;

    /* Directives. */
    uint64_t
        confirmed_ver;     /* in this node's directive epoch; everything up to it is stored there */
    uint64_t poll_request; /* the long poll under way; 0: none */
    uint64_t poll_since;   /* … asks for what came after this */
    struct heap_node poll; /* … and is answered by then */
    bool names_kinds;      /* it says which kinds of directives it knows: an edge that brings back
                              what we once said before it asks for more */
    int64_t own_until_mono_ms; /* for that the others are given time until then */

    TAILQ_HEAD(, member) members; /* all registers of this stream, firing or not, oldest first */
    size_t members_n, firing_n, doubted_n;
    UT_hash_handle hh;
    uint64_t number; /* rises in the order of first use */
};

struct site *site_find(const struct global *g, struct str name);     /* NULL when unknown */
struct stream *stream_find(const struct global *g, struct str uuid); /* NULL when unknown */
struct site *site_first(const struct global *g);                     /* in order of first use */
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

/* The stream that a request of `who` names, bound to it at the first use. On a refusal it answers
 * the request (400, 403 foreign_stream or identity, 503 too_many_streams), counts it and returns
 * NULL. Otherwise the stream and its site count as heard now. */
struct stream *stream_open(struct global *g, const struct engine_request *r, struct str uuid,
                           struct out *out);

void stream_changed(struct global *g, struct stream *s,
                    struct out *out); /* `at` did: put the row */
void stream_put(struct stream *s, struct out *out);
void stream_forget(struct global *g, struct stream *s, struct out *out); /* it has no members */
/* Deletes a site that has no streams, and its row. No other module may still refer to it. */
void site_forget(struct global *g, struct site *site, struct out *out);
bool stream_restore(struct global *g, const struct row_op *row);
bool site_restore(struct global *g, const struct row_op *row);

void streams_start(struct global *g);     /* counts silence from now */
void streams_on_stored(struct global *g); /* everything up to deferred_stored_txn is durable */

/* Sets the time by which the stream's long poll must be answered. */
void stream_poll_set_due(struct global *g, struct stream *s, int64_t at_mono_ms);
/* Forgets the long poll, because it was answered or its client has disconnected. */
void stream_poll_end(struct global *g, struct stream *s);
/* Returns a stream whose long poll must be answered now, or NULL. */
struct stream *stream_poll_first_due(const struct global *g);
/* Returns the earliest deadline (mono) of any stream: its silence, its duty or its long poll. */
int64_t streams_next_ms(const struct global *g);
