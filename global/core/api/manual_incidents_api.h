/* The endpoint that creates manual incidents. */
#pragma once

struct engine_request;
struct global;
struct out;

void manual_incident_post(struct global *g, const struct engine_request *r, struct out *out);
