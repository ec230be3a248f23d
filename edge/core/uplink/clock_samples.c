#include "edge/core/uplink/clock_samples.h"

#include "edge/core/uplink/uplink_internal.h"

#include <stdlib.h>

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

size_t uplink_clocks_agreeing(const struct uplink_clock *v, size_t n, int64_t ahead_ms)
{
    size_t agree = 0;

    for (size_t i = 0; i < n; i++)
        agree += llabs(v[i].ahead_ms - ahead_ms) < UPLINK_CLOCKS_AGREE_MS;
    return agree;
}

bool uplink_clock_is_outvoted(const struct uplink *u, struct str name, struct now now)
{
    struct uplink_clock v[UPLINK_GLOBALS_MAX];
    size_t n = uplink_clocks(u, now, v);

    for (size_t i = 0; i < n; i++) {
        /* Both counts include the local clock. */
        if (llabs(v[i].ahead_ms) >= UPLINK_CLOCKS_AGREE_MS && str_eq(v[i].name, name))
            return 2 * (uplink_clocks_agreeing(v, n, 0) + 1) > n + 1;
    }
    return false;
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
