/* Adds the pages, notes and acknowledgements of edges on standby to the timelines of incidents. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;
struct site;
struct standby_done;
struct standby_timeline;

struct standby_timeline *standby_timeline_new(void);
void standby_timeline_free(struct global *g);

/* Those that are due go into the timelines. Returns the next wake-up (mono). */
int64_t standby_tell(struct global *g, struct out *out);
/* Has standby_tell process the site's pages at this time. */
void standby_tell_at(struct global *g, struct site *site, int64_t at_mono_ms);

/* The ack that an edge has taken, for the timeline. */
void standby_tell_ack(struct global *g, struct incident *i, const struct standby_done *d,
                      struct out *out);
/* Is it in the timeline of the incident, or of the one before? */
bool standby_is_told(const struct global *g, const struct incident *i, struct str id);
