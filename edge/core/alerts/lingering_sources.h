/* Inhibition sources that have resolved in Alertmanager's view, but still inhibit pages (M5). They
 * affect only the suppression that is forwarded. The limits of common/core/mute/inhibit.h apply. */
#pragma once

#include "common/base/now.h"
#include "common/core/model/labels.h"

struct edge;
struct lingering_sources;

struct lingering_sources *lingering_sources_new(void);
void lingering_sources_free(struct lingering_sources *t);
/* Applies the inhibition rules of edge_config(e). */
void lingering_config(struct edge *e);
/* The result is valid until the next configuration is applied. */
struct inhibit *lingering_inhibit(const struct edge *e);

/* Adds a source, or changes its end. Does nothing if no rule has the alert as its source. */
void lingering_put(struct edge *e, uint64_t origin, uint64_t fp, struct labels l,
                   int64_t until_mono_ms);
/* Changes the end of a source. Returns false if the source is not lingering. */
bool lingering_set_end(struct edge *e, uint64_t origin, uint64_t fp, int64_t until_mono_ms);
void lingering_drop(struct edge *e, uint64_t origin, uint64_t fp);
/* Drops the sources whose time has passed. */
void lingering_expire(struct edge *e, struct now now);
int64_t lingering_next_ms(const struct edge *e);
/* Calls `on_source` for up to `limit` of this edge's own sources, oldest first. */
void lingering_each_local(const struct edge *e, size_t limit,
                          void (*on_source)(uint64_t fp, int64_t left_ms, void *arg), void *arg,
                          struct now now);
