/* Implements GET /api/v2/alerts, which lists the firing alerts of all sites in Alertmanager's
 * format.
 *
 * A long response is written in slices so that it does not delay pages. The module keeps a cursor
 * for each unfinished response until the list is complete or the client disconnects. */
#pragma once

#include "common/base/base.h"

struct alerts_api;
struct engine_request;
struct global;
struct out;

struct alerts_api *alerts_api_new(void);
void alerts_api_free(struct global *g);

void alerts_list(struct global *g, const struct engine_request *r, struct out *out);

void alerts_list_more(struct global *g, uint64_t request_id, struct out *out);
void alerts_list_client_gone(struct global *g, uint64_t request_id);
