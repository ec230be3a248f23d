/* The endpoints that show schedules and who is on call (docs/reference/global-api.md), and the
 * helpers that they share with the endpoints for overrides. */
#pragma once

#include "common/base/err.h"
#include "common/core/engine/engine.h"

struct global;
struct people_set;
struct schedule;

void on_call_list(struct global *g, const struct engine_request *r, struct out *out);
void schedules_list(struct global *g, const struct engine_request *r, struct out *out);
void schedule_show(struct global *g, const struct engine_request *r, struct out *out);

struct period {
    int64_t from, until;
    bool bounded; /* The request has an "until". */
};

/* Returns the schedule that the path names. Responds with 404 and returns NULL if there is none. */
const struct schedule *schedule_of_request(const struct global *g, const struct engine_request *r,
                                           struct out *out);
/* Parses a time into *ret, or leaves *ret unchanged if the text is empty. A time without a UTC
 * offset is interpreted in the schedule's time zone, or in UTC if `s` is NULL. A time without a
 * date means its next occurrence after `after_ms`. */
int schedule_time_parse(const struct global *g, const struct schedule *s, const char *name,
                        struct str text, int64_t after_ms, int64_t *ret, struct err *err);
/* Reads "from" and "until". Responds with 400 and returns false if they are invalid. */
bool schedule_period_read(const struct global *g, const struct engine_request *r,
                          const struct schedule *s, struct period *ret, struct out *out);
/* Returns the warnings about contact methods of these people that cannot work, or "". */
struct str contact_warnings(const struct global *g, const struct people_set *people,
                            struct arena *a);
