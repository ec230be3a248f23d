/* The endpoints that list, show, acknowledge, snooze, unacknowledge and resolve incidents. */
#pragma once

#include "common/base/str.h"

struct engine_request;
struct global;
struct incident;
struct out;

struct incident_request { /* The parsed body of an ack, unack or resolve request. */
    struct str comment;
    struct str viewed; /* See viewed_firings.h. */
    bool force;
    bool skip_suppressed; /* The client is answering many incidents one by one. */
};

/* Parses the body of an ack, unack or resolve request. Responds with 400 and returns false if the
 * body is invalid. */
bool incident_request_parse(const struct engine_request *r, struct incident_request *ret,
                            struct out *out);

void incidents_list(struct global *g, const struct engine_request *r, struct out *out);
void incident_show(struct global *g, const struct engine_request *r, struct incident *i,
                   struct out *out);
void incident_post_ack(struct global *g, const struct engine_request *r, struct incident *i,
                       struct out *out);
void incident_post_snooze(struct global *g, const struct engine_request *r, struct incident *i,
                          struct out *out);
void incident_post_unack(struct global *g, const struct engine_request *r, struct incident *i,
                         struct out *out);
void incident_post_resolve(struct global *g, const struct engine_request *r, struct incident *i,
                           struct out *out);
