/* Opens, reopens and resolves incidents as their alerts change. incidents/record/incident.h
 * describes the states. */
#pragma once

#include "global/core/cluster/node/events.h"

struct dedup;
struct global;
struct incident;
struct lifecycle;
struct report;
struct out;
struct system_alert;

struct lifecycle *lifecycle_new(void);

/* Adds a resolved report that has no incident to the incident that it would have belonged to, and
 * returns that incident. If there is none, creates one that is already resolved. */
struct incident *incident_for_resolved_report(struct global *g, struct report *report,
                                              struct out *out);

/* Updates the system incident identified by `key_text` to match `alert`, by opening it, changing
 * its severity or resolving it. Does nothing if the alert's state is unchanged, even if a user has
 * resolved the incident manually. */
struct incident *incident_update_system(struct global *g, struct str key_text,
                                        const struct system_alert *alert, struct str rule,
                                        struct str title, const char *resolve_cause,
                                        struct out *out);
/* Resolves the incident if no report or system alert holds it open. */
void incident_resolve_if_idle(struct global *g, struct incident *i, const char *cause,
                              struct out *out);

/* Switches to a later generation of the key if another node has one open. The open incident on this
 * node is superseded and its firing reports move over, so that all nodes use the same incident
 * again. */
void incident_follow_generation(struct global *g, struct dedup *d, struct out *out);
/* M8: takes the alerts for which the open incident `remote` has paged out of a forced resolve. */
void incident_follow_paged_firings(struct global *g, struct dedup *d, const struct incident *remote,
                                   struct out *out);
/* Sends the alerts that now have `current_key` to the incident that another node opened under `d`,
 * before a reload changed their key. */
void incident_follow_key(struct global *g, struct dedup *d, struct str current_key,
                         struct out *out);

void incident_remove_report(struct report *report); /* Removes the report from its incident. */

/* Handles a change to a report, whose fields and labels are already up to date. Adds the report to
 * an incident if necessary. The caller writes the report's row afterwards. */
void incident_on_report(struct global *g, struct report *report, enum report_change change,
                        struct out *out);

/* Handles the resolved row of an episode that a later episode of the report has overtaken. */
void incident_on_past_episode(struct global *g, struct report *report,
                              const struct report_state *row, struct out *out);
/* Records the gaps that an open incident turns out to have had, and applies them to its acks. */
void incident_review_gaps(struct global *g, struct incident *i, struct out *out);
/* Replaces the summary of an open system incident, so that later pages show the new text. */
void incident_set_system_summary(struct global *g, struct incident *i, struct str summary);
