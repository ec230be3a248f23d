/* Deletes resolved incidents, members and mirrors when their retention ends or a table is full. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct member;
struct out;
struct retention;

struct retention *retention_new(void);
void retention_free(struct global *g);

void incident_forget(struct global *g, struct incident *i,
                     struct out *out);                      /* purge: rows, members, mirrors */
int64_t incidents_purge(struct global *g, struct out *out); /* past retention; next time, mono */
/* Has the next purge run no later than this time. */
void incidents_purge_by(struct global *g, int64_t at_mono_ms);
void incident_free(struct incident *i);
/* The configured retention, or less if the limit on the number of incidents has shortened it. */
int64_t incidents_retention_ms(const struct global *g);

/* A member that holds nothing open leaves its incident, and is forgotten. */
void incident_drop_member(struct global *g, struct member *m, struct out *out);

void incident_free_all(struct global *g); /* members still point at incidents; do not touch them */
