/* Opens and resolves system incidents, which report problems with tocsin itself. Examples are a
 * silent site or node, a wrong clock, a missing heartbeat, a full table, an expiring certificate
 * and a gap in the on-call schedule. */
#pragma once

#include "common/base/str.h"

struct findings;
struct global;
struct monitor;
struct opt_out;
struct out;
struct site;
struct stream;

void incident_on_missing_edge(struct global *g, const struct stream *s, bool missing,
                              struct out *out);

/* Opens or resolves the incident for a site that no global node can reach (contact_alarms.h). */
void incident_on_site(struct global *g, struct site *site, bool silent, struct out *out);

/* Opens the incident for a global node with which neither this node nor any edge has contact. If
 * `silent` is false, resolves it because the node is back or was removed from the configuration. */
void incident_on_silent_node(struct global *g, struct str node, bool silent, struct out *out);

/* Opens or updates the incident for the peers in `names`, which still need an upgrade. Resolves it
 * if `names` is empty. */
void incident_on_outdated_peers(struct global *g, struct str names, struct out *out);

/* Opens or resolves the incident for a clock that is off by `ahead_ms`. The clock belongs to an
 * edge, or to this node if `site` is empty. */
void incident_on_clock(struct global *g, struct str site, struct str node, bool wrong,
                       int64_t ahead_ms, struct out *out);

/* Opens the incident for a full table that has caused edge requests to be rejected for a while.
 * Resolves it if `full` is false. */
void incident_on_table_full(struct global *g, const char *what, bool full, struct out *out);

/* Opens or resolves the incident for a phone that has opted out. `active` is true while the phone
 * receives no text messages because it replied STOP. */
void incident_on_opt_out(struct global *g, const struct opt_out *o, bool active, struct out *out);

/* Opens the incident for a missing job heartbeat, or resolves it if m->missing is false. */
void incident_on_heartbeat(struct global *g, const struct monitor *m, struct out *out);

/* Opens the incident for a job that has reported a failure, or resolves it if the failure is
 * cleared. If `is_new`, an incident opens even if the previous one was resolved manually. */
void incident_on_job_failure(struct global *g, const struct monitor *m, bool is_new,
                             struct out *out);

/* Opens the incident for a gap in the team's on-call coverage on the given day. Resolves it if
 * `summary` is empty. `day` identifies the incident, and `date` appears in its title. */
void incident_on_oncall_gap(struct global *g, struct str team, const char *day, const char *date,
                            struct str summary, struct out *out);

/* Opens an incident if the node has no peer from which it could recover its lost data. Only a user
 * or the restore of a backup ends that incident. */
void incident_on_data_loss(struct global *g, struct out *out);
/* The same for a loss that only an edge has revealed. The edges return everything but the edits. */
void incident_on_earlier_database(struct global *g, struct out *out);
/* Adds a warning to the status check while that incident is open. */
void data_loss_findings(const struct global *g, struct findings *f);

/* Updates the incidents for failing storage, expiring certificates and a rejected web configuration
 * after node_context.health has changed. Call it only after the node has started. */
void incident_on_health(struct global *g, struct out *out);
