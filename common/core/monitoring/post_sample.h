/* A sample of the last posts that an edge has received from rule evaluators, for the status check.
 *
 * An evaluator sends each post to every edge, and advances endsAt each time. All edges sample the
 * alerts with the lowest fingerprints, so comparing two samples shows whether an edge has missed a
 * post. The comparison does not depend on the edges' clocks agreeing. */
#pragma once

#include "common/base/json/json_fields.h"

#define POST_SAMPLE_MAX 4

struct sampled_post {
    uint64_t fp;
    int64_t ends_wall_ms; /* TIME_NEVER if the alert is resolved. */
    int64_t age_ms;       /* The time since the post, or 0 unless it repeated a firing alert. */
};

struct post_sample {
    struct sampled_post v[POST_SAMPLE_MAX];
    size_t n;
    uint64_t last_fp; /* The sample is complete up to this fingerprint. */
    int64_t uptime_ms;
};

/* These functions write and read the member "posts" of a probe. */
void post_sample_write(struct json_writer *w, const struct post_sample *s);
bool post_sample_read(const struct json_view *probe, struct post_sample *ret);

/* Returns whether an edge was running when its peer received a post, but has not received it. */
bool post_sample_has_missed(const struct post_sample *s, const struct post_sample *peer);
