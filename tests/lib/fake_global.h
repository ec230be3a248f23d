/* A fake global node for tests of an edge in an engine driver. It follows
 * docs/formats/federation.md. It checks that rows and voids cover each batch exactly once, tracks
 * the cursor, the live window and the alert registers, and responds to the edge. Tests may read and
 * change its state directly. */
#pragma once

#include "tests/lib/engine_driver.h"

#define FAKE_REGISTERS_MAX 8192

struct fake_register {
    uint64_t fp, epoch, seq;
    bool firing;
    char reason[16];
    uint64_t transitions;
    int64_t first_seen_ms;
};

enum fake_mode {
    FAKE_HEALTHY,
    FAKE_UNREACHABLE,     /* Requests fail before they are sent. */
    FAKE_DROPS_REQUESTS,  /* Requests are lost, and time out at the edge. */
    FAKE_DROPS_RESPONSES, /* Requests arrive, but the responses are lost. */
    FAKE_FULL,            /* Batches and journals get 503 not_stored. */
    FAKE_HANGING          /* The disk hangs. Batches are applied in memory but get no response. */
};

struct fake_global {
    const char *name;
    enum fake_mode mode;
    char boot[20];
    uint64_t epoch, cursor, window_from, window_to;
    uint64_t taken;                  /* Highest row received in FAKE_HANGING mode. */
    uint64_t hanging;                /* Highest send id received in FAKE_HANGING mode. */
    struct fake_register *registers; /* Array of FAKE_REGISTERS_MAX entries, in order of arrival. */
    size_t registers_n;
    uint64_t fence; /* Batches with this epoch or an older one get 409 fenced. */
    bool released;
    uint64_t probe;           /* If not 0, the next poll is answered with this probe ID. */
    int batch_status;         /* If not 0, batches get this status, with batch_body. */
    const char *batch_body;   /* NULL for an empty body. */
    const char *rejected_row; /* If set, only batches that contain this string get batch_status. */
    const char *kind;      /* A row kind that the node supports in addition to episodes, or NULL. */
    size_t batch_rows_max; /* If not 0, batches with more rows get 413. */
    /* If not 0, a batch that would exceed this number of firing alerts gets 503. */
    size_t firing_max;
    bool hold_backlog;     /* Batches in the backlog lane are lost in transit. */
    bool hold_digests;     /* Digests are lost in transit. */
    size_t link_bytes_max; /* If not 0, requests with a longer body are lost in transit. */
    const char *streams;   /* JSON for `streams` in heartbeat responses, or NULL for []. */
    unsigned edges;        /* Value of `edges` in heartbeat responses. */
    /* Statistics on the requests received. */
    size_t batches, live_batches, backlog_batches, need_bases, rows, heartbeats, echoes, digests,
        mismatches;
    size_t rows_of_last;
    size_t rows_of_kind;       /* Number of rows that were not episodes. */
    int64_t last_echo_mono_ms; /* Time in the most recently echoed token. */
    int64_t live_at_ms;        /* When the newest live batch was applied. */
    char holder[64];           /* `holder` in the newest heartbeat. */
    /* The node's wall clock minus the monotonic clock. If 0, the node reports no clock. */
    int64_t wall_offset_ms;
    /* Directives and journals. */
    char *mirrors; /* Owned JSON array of mirrors to send to the edge, or NULL. */
    uint64_t mirrors_upto, directive_epoch;
    const char *rejected_mirror; /* If set, journals that contain this string get 400. */
    uint64_t confirmed;          /* `since` in the newest poll. */
    char *journal;               /* Owned copy of the body of the newest accepted journal. */
    const char *receipt;         /* If set, the body of the response to an accepted journal. */
    size_t journals;             /* Number of accepted journals. */
};

void fake_global_init(struct fake_global *g, const char *name);
void fake_global_clear(struct fake_global *g);
void fake_global_lose_database(
    struct fake_global *g); /* Simulates the loss of the node's database. */
size_t fake_global_firing(const struct fake_global *g);
/* Returns the register with this fingerprint, or NULL. */
const struct fake_register *fake_global_find(const struct fake_global *g, uint64_t fp);

/* Responds to the edge's pending requests to the n nodes, and to any follow-up requests, until none
 * are left. Long polls stay open if there is nothing new to return. */
void fake_globals_serve(struct fake_global *g, size_t n, struct driver *d);
/* Advances time by `ms` in small steps, and serves the pending requests after each step. */
void fake_globals_run(struct fake_global *g, size_t n, struct driver *d, int64_t ms);
