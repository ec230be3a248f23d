/* Edges that escalate because they reach no global node (edge/core/standby/standby.h): what they
 * have to know of an incident beforehand, and what they did for it meanwhile.
 *
 * A site's edges bring that back before they grant the duty (docs/formats/federation.md,
 * "Journal"). It is kept in memory only: to a node that starts anew they bring it again. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/map.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/model/cert_identity.h"

struct arena;
struct global;
struct incident;
struct member;
struct out;
struct site;
struct standby_done;
struct stream;

struct standby_done *standby_done_of(const struct member *m); /* NULL if there is none */

/* What people noted at the edges joins the timeline; m: for what fired by then, NULL: whenever. */
void standby_tell_notes(struct global *g, struct incident *i, const struct member *m,
                        const struct standby_done *d, struct out *out);

/* The incidents that the site had open when it was heard last: its edges go on with them alone. ""
 * for none. */
struct str standby_open_at(const struct global *g, const struct site *site, struct arena *a);

/* What people acknowledged at the site's edges, as a journal has brought it, holds here. */
void standby_acknowledge(struct global *g, const struct site *site, struct out *out);
/* When the edges' own next step would be due, if they have paged every alert of the incident that
 * is to be paged since its last step here; no step comes before. 0: it is not so, or the step must
 * not wait, because it is the first one for the owning team or a person has requested it. */
int64_t standby_until_mono(const struct global *g, const struct incident *i);
/* A step is due. True: not yet, as the edges have paged or acknowledged the incident meanwhile; it
 * comes back when it is. */
bool standby_holds(struct global *g, struct incident *i, struct out *out);
/* An edge has sent a page that may have arrived: nobody could tell before the duty came here. */
bool standby_may_have_paged(const struct global *g, const struct incident *i);

/* What the stream's edge needs besides the incident's mirror to go on with it alone:
 * `"hint":"{…}"`. */
void incident_write_hint(const struct global *g, const struct stream *s, struct str incident,
                         struct json_writer *w);
