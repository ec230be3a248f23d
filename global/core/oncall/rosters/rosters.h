/* Keeps the rosters at the edges current. An edge that needs a roster reports the hash of its copy
 * in each heartbeat. If the node with paging duty computes a different hash, it sends the roster in
 * the response to the edge's long poll. A lost response is therefore repeated after the next
 * heartbeat, and the node stores nothing. */
#pragma once

#include "common/base/str.h"

struct findings;
struct global;
struct json_view;
struct json_writer;
struct metrics;
struct rosters;
struct site;
struct stream;

struct rosters *rosters_new(void);
/* Call it when the configuration or an override has changed. */
void rosters_invalidate(struct global *g);
/* Reviews a few sites after a change. Returns when to continue (mono). */
int64_t rosters_run(struct global *g);
/* Sets `roster.is_due` in the site's streams, and ends the long polls of those that it is set in.
 */
void rosters_review(struct global *g, struct site *site);

void rosters_on_heartbeat(struct global *g, struct stream *s, const struct json_view *heartbeat);
/* Adds the roster to the response to a long poll if it is due. Returns its size. */
size_t rosters_write(struct global *g, struct stream *s, struct json_writer *w);

/* Works like roster_needs_contact, but also counts current and future substitutes. */
bool rosters_need_contact(const struct global *g, struct str user, struct str key);
/* Adds a finding if the edge needs a roster that this node cannot send. */
void rosters_check(const struct global *g, const struct stream *s, struct findings *f);
void rosters_metrics(const struct global *g, struct metrics *m);
