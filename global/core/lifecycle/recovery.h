/* Incidents that this node does not have, because it has lost its store or was away. Other nodes
 * and the edges have kept what was said of them (mirrors.h):
 *
 *   over there    it comes back as it is, and the end is told when it was to be; or an hour later,
 *                 for people who look for it
 *   open there    it ended meanwhile, if no alert of it comes from sites that are wholly heard
 */
#pragma once

#include "common/base/str.h"

struct dedup;
struct global;
struct incident;
struct mirror;
struct out;
struct recovery;

struct recovery *recovery_new(void);
void recovery_free(struct global *g);

/* Another node's word, or ours from before, of an incident that is not here. NULL: nobody is to
 * hear anything. */
struct incident *recover_ended(struct global *g, struct dedup *d, const struct incident *said,
                               struct out *out);
/* Another node's word of one that is over and is not here: recover_past looks at it in time. */
void recover_later(struct global *g, const struct incident *said);
/* Returns how long it is to wait; 0: it is done. */
int64_t recover_past(struct global *g, struct mirror *m, struct out *out);
/* What this node said before, of one that was open then and is not here. */
void recovered_note(struct global *g, struct str incident, const struct incident *said,
                    struct str body);
int64_t recovered_step(struct global *g, struct out *out); /* once a step; the next wake-up, mono */
