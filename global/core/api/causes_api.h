/* The endpoints that list related incidents, attach them to their cause, and send updates. */
#pragma once

struct engine_request;
struct global;
struct incident;
struct json_writer;
struct out;

void incident_list_related(struct global *g, const struct engine_request *r, struct incident *i,
                           struct out *out);
void incident_post_attach(struct global *g, const struct engine_request *r, struct incident *i,
                          struct out *out);
void incident_post_takeback(struct global *g, const struct engine_request *r, struct incident *i,
                            struct out *out);
void incident_post_update(struct global *g, const struct engine_request *r, struct incident *i,
                          struct out *out);

/* Writes the fields that name the cause of an attached incident. */
void incident_put_cause(struct json_writer *w, const struct global *g, const struct incident *i);
/* Writes the numbers of related and attached incidents, and the latest update. */
void incident_put_related_counts(struct json_writer *w, const struct global *g,
                                 const struct incident *i);
/* Writes the list "outages", with the causes that have attached incidents. */
void open_outages_put(struct json_writer *w, const struct global *g);
