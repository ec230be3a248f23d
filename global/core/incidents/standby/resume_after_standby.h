/* The global node's side of standby (edge/core/standby/standby.h). Before a network partition, this
 * module gives the edges the data that they need to continue an incident's escalation. Afterwards,
 * it applies their acknowledgements and notes to the incidents here. Their steps never postpone or
 * replace a step of the team's run (M6).
 *
 * The edges upload their standby records in a journal before they grant paging duty (see POST
 * /federation/v1/journal in docs/formats/federation.md). The records are kept in memory only,
 * because the edges upload them again when a global node restarts. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/map.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/model/cert_identity.h"

struct arena;
struct global;
struct incident;
struct report;
struct out;
struct site;
struct standby_report;
struct stream;

/* Returns the standby report for the site, alertname and service of `report`, or NULL. */
struct standby_report *standby_report_of(const struct report *report);

/* Adds the notes that users wrote at the edges to the incident's timeline, skipping duplicates. If
 * `report` is not NULL, adds only the notes that were written while that alert was firing. */
void standby_timeline_add_notes(struct global *g, struct incident *i, const struct report *report,
                                const struct standby_report *d, struct out *out);

/* Returns the titles and states of the site's open incidents as a short list for display, or "" if
 * there are none. While the site is unreachable, its edges escalate these incidents themselves. */
struct str standby_describe_open_incidents(const struct global *g, const struct site *site,
                                           struct arena *a);

/* Applies the acknowledgements and notes that the edges reported in their journals to the open
 * incidents. Does nothing if `site` has reported no standby records. */
void standby_apply_acks(struct global *g, struct site *site, struct out *out);
/* Does the same before a step of one incident, whose alerts may have arrived after the journal.
 * Returns whether the step must be considered again later. */
bool standby_acknowledge(struct global *g, struct incident *i, struct out *out);
/* Applies the acknowledgements that have waited for the stream's backlog, once it is complete. */
void standby_on_progress(struct global *g, const struct stream *s, struct out *out);

/* Writes the `hint` member that accompanies an incident's mirror. It contains the extra data that
 * the edge of stream `s` needs to continue the escalation on standby. */
void incident_write_hint(const struct global *g, const struct stream *s, struct str incident,
                         struct json_writer *w);
