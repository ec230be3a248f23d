/* memberlist's formulas for timeouts and retransmission counts, in whole milliseconds. Logarithms
 * use fixed-point arithmetic so that all machines get identical results. */
#pragma once

#include "common/base/base.h"

/* Returns how many times to transmit a message in a cluster of n nodes, which is mult × ⌈log10(n +
 * 1)⌉. */
size_t timing_transmit_limit(unsigned mult, size_t n);

/* Returns how many times to transmit an application message, whose loss no probe would repair. The
 * result is at least ln n + 7, so that only about one message in 1,000 misses a node. (If each of n
 * nodes sends a message to L random peers, it misses about n × e^−L nodes.) The minimum does not
 * apply if one round to fan_out peers reaches the whole cluster. */
size_t timing_send_limit(unsigned mult, size_t n, unsigned fan_out);

/* Returns the minimum time that a suspect node has to refute, which is mult × max(1, log10 n) × the
 * probe interval. It applies when the suspicion has enough confirmations or the cluster is too
 * small to provide them. */
int64_t timing_suspicion_min_ms(unsigned mult, size_t n, int64_t probe_interval_ms);

/* Returns the suspicion timeout, which decreases from max_ms with no confirmations to min_ms with
 * `wanted` confirmations. */
int64_t timing_suspicion_ms(unsigned confirmations, unsigned wanted, int64_t min_ms,
                            int64_t max_ms);

/* Returns the time between full state exchanges. Above 32 nodes, it grows by interval_ms each time
 * the cluster size doubles. */
int64_t timing_push_pull_ms(int64_t interval_ms, size_t n);
