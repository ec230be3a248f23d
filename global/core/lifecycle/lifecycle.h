/* Opens, reopens and resolves incidents as their alerts change. incident/incident.h describes
 * the states. */
#pragma once

#include "global/core/node/events.h"

struct dedup;
struct global;
struct incident;
struct lifecycle;
struct member;
struct out;
struct system_alert;

struct lifecycle *lifecycle_new(void);
void lifecycle_free(struct global *g);

/* m is over, and has no incident: the one that it would have belonged to, perhaps a new one that is
 * over, too. */
struct incident *incident_of_past(struct global *g, struct member *m, struct out *out);

/* The state of what key_text names: opens the incident, raises its severity, ends it. Nothing
 * happens while it stays as it was, also after a person has resolved it by hand. */
struct incident *incident_system(struct global *g, struct str key_text,
                                 const struct system_alert *alert, struct str rule,
                                 struct str title, const char *over_cause, struct out *out);
void incident_review(struct global *g, struct incident *i, const char *cause,
                     struct out *out); /* resolved or not? */

/* Another node has a later generation of the key open while ours is: its members go over, so that
 * all nodes speak of one incident again. */
void incident_follow(struct global *g, struct dedup *d, struct out *out);

void incident_unfile(struct member *m); /* it has no incident then */
/* A site has a member in the incident, by this node's word or another's. */
void incident_affect_site(struct global *g, struct incident *i, struct str site, struct out *out);

/* m is up to date, labels and all. The hook files m under an incident (m->incident,
 * m->incident_link) when it wants to. The member's row is written after it. */
void incident_on_member(struct global *g, struct member *m, enum member_change change,
                        struct out *out);

/* Before it fired as it does now it had ended then, by its sources: only now is that reported. */
void incident_on_past_end(struct global *g, struct member *m, int64_t ended_wall_ms,
                          struct out *out);
