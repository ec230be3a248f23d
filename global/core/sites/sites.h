/* Sites live and silent; streams.h has the structures. Each change raises the on_site event.
 */
#pragma once

#include "common/base/base.h"

struct global;
struct out;
struct site;
struct stream;

/* The stream was heard: ends its silence and that of its site, and doubts about its members. */
void site_heard(struct global *g, struct stream *s, struct out *out);
/* Since when what the site tells now may have waited there: now, unless it is just back. */
int64_t site_unheard_since(const struct global *g, const struct site *site);
/* From now on the stream's silence is counted (again). */
void sites_watch(struct global *g, struct stream *s);
void sites_watch_all(struct global *g); /* the same for all that are not silent */
/* After the rows were given: a site that was silent before is silent still. */
void site_start(struct global *g, struct site *site);
/* Ends the silence of a site that is about to be deleted. */
void site_retire(struct global *g, struct site *site, struct out *out);
/* Streams whose silence is due by now, and then sites without any live stream. */
void sites_tick(struct global *g, struct out *out);
/* Heard within silent_after. After a restart a stream that was silent before is not live until it
 * is heard; the others have silent_after from the start. */
bool stream_live(const struct stream *s);
int64_t silent_after_ms(const struct global *g);
