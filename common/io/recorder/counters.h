/* What became of the events of one output of `event_recorder`, for /metrics. Series outlive a
 * reload: outputs of one name share them. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/sys/log_writer.h"

#define RECORDER_TYPES_MAX 16

/* So many events of each type. */
struct recorder_tally {
    struct {
        const char *type;
        uint64_t n, bytes;
    } v[RECORDER_TYPES_MAX];
    size_t n;
};

void recorder_tally_add(struct recorder_tally *t, const char *type, uint64_t n, uint64_t bytes);
uint64_t recorder_tally_sum(const struct recorder_tally *t);

struct recorder_count {
    char *name; /* KIND:NAME; for an output without a name, file:PATH, webhook:URL or stdout */
    unsigned outputs; /* that use it */
    struct recorder_tally written, failed, dropped;
    uint64_t waiting;
    uint64_t dropped_told; /* of dropped, what the log has */
    struct log_every log_dropped;
};
