/* The table of streams and sites. Only the files in sites/ may access it. */
#pragma once

#include "common/base/heap.h"
#include "common/base/id_map.h"
#include "common/base/queue.h"

struct site;
struct stream;

struct streams {
    struct stream *by_uuid; /* Hash table (uthash). */
    struct site *sites;     /* Hash table (uthash), in order of first use. */
    struct heap silence, contact, duty, poll;
    TAILQ_HEAD(, stream) dirty;
    size_t silent_sites;
    /* Number of times that a stream has become silent. Orders these events without relying on a
     * clock. */
    uint64_t silences;
    uint64_t hash, revision; /* See streams_hash and streams_revision. */
    struct id_map deleted;   /* The hashes of the streams that were retired or evicted. */
    uint64_t evicted;        /* Number of streams that were evicted to make room. */
};
