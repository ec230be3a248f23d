/* What this node said of incidents before it lost its store, or got an older one. An edge that has
 * kept it may bring it back before the alerts: it waits here for its incident, which then goes on
 * with its acks and its step. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;
struct recovery_buffer;

struct recovery_buffer *recovery_buffer_new(void);
void recovery_buffer_free(struct global *g);

/* name: the mirror's. Of two words of one the later holds: that with the greater `when`. */
void former_keep(struct global *g, struct str name, struct str body, int64_t when);
/* The incident is here. */
void former_tell(struct global *g, const struct incident *i, struct out *out);
void former_purge(struct global *g); /* a day after the start nobody comes for them any more */
