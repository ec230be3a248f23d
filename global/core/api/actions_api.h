/* The endpoints for notes, manual escalation, reassignment and additional responders. Each handler
 * parses the request body itself. */
#pragma once

#include "common/base/base.h"

struct arena;
struct engine_request;
struct global;
struct incident;
struct json_writer;
struct out;

void incident_post_note(struct global *g, const struct engine_request *r, struct incident *i,
                        struct out *out);
void incident_post_escalate(struct global *g, const struct engine_request *r, struct incident *i,
                            struct out *out);
void incident_post_reassign(struct global *g, const struct engine_request *r, struct incident *i,
                            struct out *out);
void incident_post_responders(struct global *g, const struct engine_request *r, struct incident *i,
                              struct out *out);

/* Lists the names that an incident can be reassigned to, or that can be added as responders. */
void action_targets_list(struct global *g, const struct engine_request *r, struct out *out);
/* Writes the member "denied", with the error message for each action that the client's roles do not
 * allow on the incident. Also writes "silence_site" if only a site grant allows a silence. */
void actions_put_denied(struct json_writer *w, struct global *g, const struct engine_request *r,
                        const struct incident *i, struct arena *a);
