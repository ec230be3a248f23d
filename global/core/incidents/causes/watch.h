/* Decides when to review the attachments, the waiting updates and the alarm for outages. */
#pragma once

#include "common/base/base.h"

struct cause_watch;
struct global;
struct incident;
struct metrics;
struct out;

struct cause_watch *cause_watch_new(void);
void cause_watch_on_incident(struct global *g, struct incident *i, struct out *out);
/* Returns the next wake-up time. */
int64_t cause_watch_next_ms(const struct global *g);
void cause_watch_run(struct global *g, struct out *out);
void cause_watch_metrics(const struct global *g, struct metrics *m);
