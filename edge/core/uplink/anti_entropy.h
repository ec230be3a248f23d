/* Compares digests of the firing alerts with one global node, and repairs the differences. */
#pragma once

#include "common/base/now.h"

struct channel;
struct engine_delivery;
struct out;
struct uplink;
struct uplink_node;

int64_t digest_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out);
void digest_answered(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                     const struct engine_delivery *d, struct now now, struct out *out);
