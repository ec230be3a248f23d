/* Handles POST /federation/v1/digests. An edge sends checksums of its firing alerts, grouped into
 * buckets by fingerprint. This node compares them with its own copy of the stream and returns its
 * alerts in the buckets that differ, so that the edge can repair the difference. */
#pragma once

#include "common/core/engine/engine.h"

#define DIGEST_BUCKETS 256
#define DIGEST_ANSWER_BUCKETS 16

struct global;

void digest_request(struct global *g, const struct engine_request *r, struct out *out);
