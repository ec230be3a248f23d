/* Measures the pause between the resolution of an incident and an alert that fires again, by the
 * clocks of the alert sources. The pause decides whether the incident continues or a new one
 * opens. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct member;
struct site;

/* m is news: does anything of the incident fire, or when did the last one end? */
void incident_note_end(const struct global *g, struct incident *i, const struct member *m);
/* The same of an end that is reported after the alert fires again. */
void incident_note_past_end(const struct global *g, struct incident *i, const struct site *site,
                            int64_t ended_wall_ms);
/* Has anybody been paged for the present firing of m, or acknowledged it, as part of i? */
bool incident_is_told(const struct incident *i, const struct member *m);
/* How long nothing of the incident fired before the episode of m, as far as the sources say both;
 * at most reopen_window. Of two sites, no longer than ours can have been without word of the end.
 */
int64_t incident_pause_ms(const struct global *g, const struct incident *i, const struct member *m);
/* May that be so long, more than 0, for any of its alerts? */
bool incident_may_pause(const struct incident *i, int64_t ms);
/* The alert of m fires anew after a whole reopen_window, and only what other edges have not sent
 * yet keeps the incident open. */
bool incident_was_over(const struct global *g, const struct incident *i, const struct member *m);
/* An end was reported that late: all that fires began a whole reopen_window after it, and nobody
 * has been notified or has acknowledged since. */
bool incident_began_anew(const struct global *g, const struct incident *i);
