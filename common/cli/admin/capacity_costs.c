/* Written by tests/bench/capacity measure; what the figures are: capacity.h. */
#include "common/cli/admin/capacity.h"

const struct capacity_costs capacity_costs = {
    .resolved_memory = {.alert = 700, .text = 1, .report = 800, .incident = 4900, .mirror = 900},
    .resolved_store = {.report = 900, .report_text = 1.2, .incident = 3300, .mirror = 1400},
    .edge_cpu =
        {
            .batch = 1010,
            .change = 2.034,
            .commit = 467.2,
            .flush = 11.28,
            .incident = 267,
            .joined = 327.6,
            .look = 0.6005,
            .message = 456.3,
            .repeat = 2.844,
            .report = 51.39,
            .second = 997.5,
            .told = 5.035,
        },
    .edge_history =
        {
            .change = 68.42,
            .message = 82.64,
            .report = 0,
            .told = 14.57,
        },
    .edge_memory =
        {
            .alert = 1850,
            .group = 97.3,
            .incident = 1501,
            .node = 2.175e+07,
            .row = 519.8,
            .silence = 761.7,
            .text = 1.538,
        },
    .edge_store =
        {
            .alert = 0,
            .group = 695.5,
            .incident = 1639,
            .node = 4.151e+06,
            .row = 1536,
            .silence = 389,
            .text = 0.6346,
        },
    .global_cpu =
        {
            .batch = 976,
            .edge = 49.76,
            .incident = 531.7,
            .report = 32.5,
            .second = 649,
        },
    .global_history =
        {
            .incident = 86.66,
            .report = 95.64,
        },
    .global_memory =
        {
            .alert = 1174,
            .edge = 1.218e+05,
            .incident = 6019,
            .node = 2.263e+07,
            .text = 0.9131,
        },
    .global_store =
        {
            .alert = 103.5,
            .edge = 1.317e+04,
            .incident = 3355,
            .node = 4.735e+06,
            .text = 2.746,
        },
    .way =
        {
            .batch = 1254,
            .carried = 1374,
            .incident = 1632,
            .joined = 867.9,
            .report = 438.8,
            .second = 113.4,
            .text = 0.9946,
            .waited = 456.1,
        },
};
