/* The endpoints that list, show, acknowledge, unacknowledge and resolve incidents. */
#pragma once

#include "common/base/str.h"

struct engine_request;
struct global;
struct incident;
struct out;

struct action { /* what a POST says of an incident */
    struct str comment;
    bool force;
};

/* Parses the body of a POST. Returns false if the request has been answered with 400. */
bool action_read(const struct engine_request *r, struct action *ret, struct out *out);

void incidents_list(struct global *g, const struct engine_request *r, struct out *out);
void incident_show(struct global *g, const struct engine_request *r, struct incident *i,
                   const struct action *a, struct out *out);
void incident_post_ack(struct global *g, const struct engine_request *r, struct incident *i,
                       const struct action *a, struct out *out);
void incident_post_unack(struct global *g, const struct engine_request *r, struct incident *i,
                         const struct action *a, struct out *out);
void incident_post_resolve(struct global *g, const struct engine_request *r, struct incident *i,
                           const struct action *a, struct out *out);
