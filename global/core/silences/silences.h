/* The silences of the organisation: made at any global node, in force at all of them. Each is a
 * register like an incident's position (mirrors.h), under the name "silence/ID", so it travels and
 * is stored as those are; of two versions the later update counts, as in Alertmanager. What one
 * silences is paged by nobody while it lasts (member_suppressed, incident_suppressed). */
#pragma once

#include "common/base/json/json.h"
#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics.h"
#include "common/core/mute/silence.h"

#define GLOBAL_SILENCE_KEY "silence/"
#define GLOBAL_SILENCES_MAX 5000 /* those that are over included */
#define GLOBAL_SILENCE_BYTES_MAX KIB(16)
#define GLOBAL_SILENCE_TEXT_MAX KIB(32)          /* … and as JSON */
#define GLOBAL_SILENCES_KEPT_MS (5 * MS_PER_DAY) /* after their end, as Alertmanager does */

struct global;
struct mirror_kind;

extern const struct mirror_kind silence_mirror_kind;

/* The silences in force that match, in the arena. */
size_t global_silences_match(const struct global *g, struct labels l, struct arena *a,
                             const struct silence *const **ret);
bool global_silences_mute(const struct global *g, struct labels l);

void global_silences_metrics(const struct global *g, struct metrics *m);

/* For the API: the set, and what follows from a change by a request. created: it is taken back
 * should the store refuse it. */
struct silence_set *global_silences_set(const struct global *g);
struct rand *global_silences_rand(const struct global *g);
/* Whether its JSON would exceed GLOBAL_SILENCE_TEXT_MAX. */
bool global_silence_too_large(const struct silence *s);
/* Do the edges silence all that this node does? */
bool global_silences_whole(const struct global *g, const struct silence *s);
void global_silences_changed(struct global *g, const struct silence *s, bool created,
                             struct out *out);
/* Ends it now, and for good. NULL: there is none, or it had ended. Lent until the next change. */
const struct silence *global_silences_end(struct global *g, struct str id, struct out *out);
/* Firing alerts that its matchers match, in the teams that it covers and in the others. */
size_t global_silences_count(const struct global *g, const struct silence *s, size_t *ret_others);
