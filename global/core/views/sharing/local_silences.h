/* Lists the silences that were created at the edges, and filters both them and global silences. */
#pragma once

#include "common/core/api/http_params.h"
#include "common/core/mute/silence.h"

#define LOCAL_SILENCES_LISTED_MAX 1000

struct global;
struct json_writer;

/* Selects the silences that can apply to some alerts. It excludes a silence only if that is
 * certain. */
struct silence_filter {
    struct labels labels;    /* The `site` and `severity` parameters. */
    const struct team *team; /* NULL for all teams. */
};

/* Returns false if the query names an unknown team. */
bool silence_filter_parse(const struct global *g, const struct http_params *q, struct arena *a,
                          struct silence_filter *ret);
bool silence_filter_passes(const struct global *g, const struct silence_filter *f,
                           const struct silence *s);
/* Writes "local_silences" and "local_omitted". */
void local_silences_put(struct json_writer *w, const struct global *g,
                        const struct silence_filter *f);
