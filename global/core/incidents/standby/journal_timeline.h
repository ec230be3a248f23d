/* Adds the pages, notes and acknowledgements of edges on standby to the timelines of incidents, so
 * that users can look up what they were paged for, also by the incident ID shown in the page. If an
 * alert resolved before the site reconnected, it has no incident here, so a resolved incident is
 * created for it.
 *
 * Pages are added after a short delay, because the rows of their alerts may arrive after the
 * journal. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;
struct site;
struct standby_report;
struct standby_timeline;

struct standby_timeline *standby_timeline_new(void);

/* Adds the reported pages of each site whose delay has passed to the timelines. Returns the
 * monotonic time at which to call it again. */
int64_t standby_timeline_run(struct global *g, struct out *out);
/* Schedules the site's reported pages to be added to the timelines at the given time. */
void standby_timeline_schedule(struct global *g, struct site *site, int64_t at_mono_ms);

/* Adds the acknowledgement in a standby report to the incident's timeline. */
void standby_timeline_add_ack(struct global *g, struct incident *i, const struct standby_report *d,
                              struct out *out);
/* Returns whether the entry `id` is in the timeline of the incident or of its previous
 * generation. */
bool standby_timeline_has(const struct global *g, const struct incident *i, struct str id);
