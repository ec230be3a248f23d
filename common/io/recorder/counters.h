/* Counts the written, failed and dropped events of each `event_recorder` output for /metrics. The
 * counters are keyed by output name, so they survive a configuration reload. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/sys/log_writer.h"

#define RECORDER_TYPES_MAX 16

/* Number of events and bytes per event type. */
struct recorder_tally {
    struct {
        const char *type;
        uint64_t n, bytes;
    } v[RECORDER_TYPES_MAX];
    size_t n;
};

void recorder_tally_add(struct recorder_tally *t, const char *type, uint64_t n, uint64_t bytes);
void recorder_tally_merge(struct recorder_tally *to, const struct recorder_tally *t);
uint64_t recorder_tally_sum(const struct recorder_tally *t);

struct recorder_count {
    char *name;       /* KIND:NAME. For an unnamed output it is file:PATH, webhook:URL or stdout. */
    unsigned outputs; /* Number of outputs that use these counters. */
    struct recorder_tally written, failed, dropped;
    uint64_t waiting;
    uint64_t dropped_logged; /* Number of dropped events that have already been logged. */
    struct log_every log_dropped;
};
