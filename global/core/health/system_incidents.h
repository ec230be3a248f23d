/* Opens and resolves system incidents, which report problems of tocsin itself. */
#pragma once

#include "common/base/str.h"

struct global;
struct monitor;
struct opt_out;
struct out;
struct site;

/* Opens the missing incidents for sites that were already silent before the node started. */
void system_incidents_start(struct global *g, struct out *out);

/* A site went silent or came back (not called for what was so before a restart already). */
void incident_on_site(struct global *g, struct site *site, bool silent, struct out *out);

/* Neither we nor any edge has heard that global node for a while; or it is back, or not expected.
 */
void incident_on_silent_node(struct global *g, struct str node, bool silent, struct out *out);

/* A clock turned out to be wrong by so much, or right (again): that of an edge, or our own (site
 * ""). */
void incident_on_clock(struct global *g, struct str site, struct str node, bool wrong,
                       int64_t ahead_ms, struct out *out);

/* A table of this node has refused edges for a while, or does so no longer. */
void incident_on_full(struct global *g, const char *what, bool full, struct out *out);

/* `active` is true while the phone receives no text messages because it replied STOP. */
void incident_on_opt_out(struct global *g, const struct opt_out *o, bool active, struct out *out);

/* The heartbeat is missing, or not any more. */
void incident_on_heartbeat(struct global *g, const struct monitor *m, struct out *out);

/* Nobody is on call for the team in an hour of that day; summary "": that is over. */
void incident_on_nobody(struct global *g, struct str team, const char *day, struct str summary,
                        struct out *out);

/* node_context.health is new: the end of certificates. Only after the start. */
void incident_on_health(struct global *g, struct out *out);
