/* Creates and serves the links in standby pages, which work without logging in. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct arena;
struct edge;
struct edge_config;
struct engine_request;
struct out;
struct receiver;
struct standby;

/* To the incident's page, for whoever reads what the receiver gets. */
struct str standby_link(const struct edge *e, const struct edge_config *c,
                        const struct receiver *to, struct str incident, struct now now,
                        struct arena *a);
/* False: the path is none that such a link leads to. */
bool standby_link_request(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out);
/* What is written with an act, in at most so many bytes: it says so when it was done by link. */
struct str standby_comment(const struct standby *s, struct str comment, size_t max,
                           struct out *out);
