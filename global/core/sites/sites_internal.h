/* The table of streams and sites, which only the files in sites/ may access. */
#pragma once

#include "common/base/heap.h"
#include "common/base/queue.h"

struct site;
struct stream;

struct streams {
    struct stream *by_uuid; /* uthash */
    struct site *sites;     /* uthash, in order of first use */
    struct heap silence, duty, poll;
    TAILQ_HEAD(, stream) dirty;
    size_t silent_sites;
    uint64_t silences;  /* of streams, so far: an order without a clock */
    uint64_t forgotten; /* streams that were evicted to make room */
};
