/* Percentiles of measurements, and the expected values to compare them with. The expected values
 * come from the formulas that memberlist and serf publish. They are implemented again here, so that
 * the production code is not tested against itself. */
#pragma once

#include "common/base/base.h"

struct samples {
    int64_t *v;
    size_t n, cap;
};
void samples_add(struct samples *s, int64_t v);
/* Returns the given quantile, in thousandths, or -1 if there are no samples. Sorts the samples. */
int64_t samples_at(struct samples *s, unsigned per_1000);
void samples_clear(struct samples *s);

/* Returns memberlist's suspicion timeout for n nodes. It assumes a multiplier of 4, a maximum of 6
 * times the minimum, a probe interval of one second, and two expected confirmations if there are at
 * least four nodes. */
int64_t expect_suspicion_ms(size_t n, unsigned confirmations);

/* Expected times from killing a node until it is suspected and declared dead. They come from a
 * Monte Carlo simulation of memberlist's rules without a network, which models the first probe, its
 * failure, and the confirmations from other nodes. */
struct expect_death {
    int64_t suspected_ms[2], dead_ms[2]; /* The median and the 99th percentile. */
};
struct expect_death expect_death(size_t n);

/* Returns the time that gossip to 3 nodes every 200 ms needs to reach the given share of n nodes,
 * according to the "Convergence Simulator" in serf's documentation. */
int64_t expect_serf_ms(size_t n, double share, double loss);

/* Returns the expected share of messages that miss at least one node under memberlist's retransmit
 * limit. Each of the n nodes sends a message to random peers, 3 times for each decimal digit of
 * n. */
double expect_missed(size_t n, double loss);
