#include "edge/core/uplink/clock_samples.h"

#include "edge/core/uplink/uplink_internal.h"

#define CLOCK_KNOWN_MS MS_PER_MIN

size_t uplink_clocks(const struct uplink *u, struct now now, struct uplink_clock *ret)
{
    size_t n = 0;

    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct uplink_node *node = u->nodes[i];

        if (node->clock_mono_ms > 0 && now.mono_ms - node->clock_mono_ms <= CLOCK_KNOWN_MS)
            ret[n++] = (struct uplink_clock){.name = str_from(node->name),
                                             .ahead_ms = node->clock_ahead_ms,
                                             .corrected_ms = node->clock_corrected_ms};
    }
    return n;
}

void uplink_clock_corrected(struct uplink *u, int64_t corrected_ms)
{
    u->clock_corrected_ms = corrected_ms;
}

int64_t uplink_clock_correction_ms(const struct uplink *u)
{
    return u->clock_corrected_ms;
}

void uplink_clock_stepped(struct uplink *u, int64_t by_ms)
{
    for (size_t i = 0; i < u->nodes_n; i++)
        u->nodes[i]->clock_ahead_ms -= by_ms;
}
