/* Encodes and decodes the requests and responses of the relay (relay.h). See "Relay between global
 * nodes" in docs/formats/federation.md. */
#pragma once

#include "global/core/cluster/node/limits.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_site_tables.h"

#define RELAY_STREAMS_MAX GLOBAL_STREAMS_MAX
#define RELAY_ROWS_MAX 500
#define RELAY_OVERRIDES_MAX 2000
/* A response takes no further rows once they have this size. */
#define RELAY_ROWS_BYTES_MAX KIB(256)

/* Identifies a request. The response repeats it. */
struct relay_token {
    uint64_t boot;
    int64_t mono_ms;
};

struct relay_cursor {
    struct str uuid;
    uint64_t epoch, cursor;
    bool probe; /* The requesting node needs to know soon whether the edge is still connected. */
};

struct relay_request {
    struct relay_token token;
    /* The values of the last response. A revision of 0 asks for an immediate, complete response. */
    uint64_t peer_boot, revision, listed_hash;
    uint64_t streams_hash; /* The requesting node's own streams_hash. */
    struct relay_cursor *cursors;
    size_t cursors_n;
};

struct relay_row {
    uint64_t fp;
    struct report_state state;
};

/* What the responding node knows about a disconnected edge's alert from other sources (R1). */
struct relay_override {
    uint64_t fp, epoch, seq;
    int64_t ended_wall_ms, silenced_ms;
};

struct relay_stream {
    struct str uuid;
    struct identity edge;
    bool silent;
    int64_t heard_ago_ms; /* The age of the edge's last request to the responding node, or -1. */
    /* Values from the edge's last heartbeat. */
    char holder[IDENTITY_NAME_MAX + 1], granter[IDENTITY_NAME_MAX + 1];
    struct str standby_url;
    uint64_t high_epoch, high, firing;
    struct edge_report reported;
    bool settled, standby;
    /* The rows are complete up to this position. The epoch is 0 if the stream is only listed. */
    uint64_t epoch, cursor;
    struct relay_row *rows;
    struct relay_override *overrides;
    size_t rows_n, overrides_n;
};

struct relay_response {
    struct relay_token token; /* Its time includes how long the request has waited. */
    uint64_t boot, revision, streams_hash;
    struct relay_stream *streams;
    size_t streams_n;
};

/* The results are allocated in the arena, and may borrow from `text`. */
MUST_CHECK int relay_request_read(struct str text, struct arena *a, struct relay_request *ret);
MUST_CHECK int relay_response_read(struct str text, struct arena *a, struct relay_response *ret);

void relay_request_write(struct buf *b, const struct relay_request *r);
void relay_response_write(struct buf *b, const struct relay_response *r);
size_t relay_row_size(const struct relay_row *row);
