/* Asks an edge whether it has silences or resolves for orphaned alerts, which only its disconnected
 * peers or its lost database have reported. Otherwise no one at the site could silence them, and a
 * sender that posts only once could not resolve them. */
#pragma once

#include "common/base/base.h"

/* Each heartbeat renews an answer, so one that is no longer asked for must not last. */
#define ORPHAN_SILENCE_MAX_MS MS_PER_MIN

struct global;
struct json_view;
struct json_writer;
struct out;
struct stream;

/* Adds the list for the edge of stream `s` to a heartbeat response. */
void orphans_ask(const struct global *g, const struct stream *s, struct json_writer *w);
/* Records the answers in a heartbeat. The caller must then review the site's alerts. */
void orphans_read_answers(struct global *g, const struct stream *s,
                          const struct json_view *heartbeat, struct out *out);
