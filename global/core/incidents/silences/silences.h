/* Owns the global silences, which can be created on any global node and apply on all of them. While
 * a silence is active, the alerts that it covers do not page (see report_suppressed and
 * incident_suppressed).
 *
 * Each silence is stored and replicated as a mirror named "silence/ID" (see replication/mirrors.h).
 * If two versions conflict, the one with the later update time wins, as in Alertmanager. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/mute/silence.h"

#define GLOBAL_SILENCE_KEY "silence/"
#define GLOBAL_SILENCES_MAX 5000 /* Maximum number of silences, including expired ones. */
#define GLOBAL_SILENCE_BYTES_MAX KIB(16)
#define GLOBAL_SILENCE_JSON_MAX KIB(32) /* Maximum size of one silence when encoded as JSON. */
/* How long expired silences are kept. Alertmanager uses the same period. */
#define GLOBAL_SILENCES_RETENTION_MS (5 * MS_PER_DAY)

struct global;
struct report;
struct team;
struct mirror_kind;

/* Alarms and manual incidents come from the global tier. */
enum alert_origin { ALERT_FROM_EDGE, ALERT_FROM_GLOBAL };

extern const struct mirror_kind silence_mirror_kind;

/* Finds the active silences that match the labels and cover the team that owns them. Returns their
 * number, and allocates the array in the arena. */
size_t global_silences_match(const struct global *g, struct labels l, enum alert_origin origin,
                             const struct team *assigned, struct arena *a,
                             const struct silence *const **ret);
bool global_silences_mute(const struct global *g, struct labels l, enum alert_origin origin,
                          const struct team *assigned);
/* Updates which silences apply to the alert, and returns whether that has changed. */
bool global_silences_apply(const struct global *g, struct report *report);

void global_silences_metrics(const struct global *g, struct metrics *m);

/* Give the API access to the silence set and to the generator for silence IDs. After changing the
 * set, call global_silences_changed to replicate the change. If its `created` argument is true, the
 * silence is expired again if it cannot be stored. */
struct silence_set *global_silences_set(const struct global *g);
struct rand *global_silences_rand(const struct global *g);
/* Returns whether the silence's JSON encoding would exceed GLOBAL_SILENCE_JSON_MAX. */
bool global_silence_too_large(const struct silence *s);
/* Returns whether the edges apply the silence to the same alerts as this node. They do not if its
 * matcher sets exceed the limits in edge_matcher_sets.h or team_scope_matchers.h. */
bool global_silence_applies_at_edges(const struct global *g, const struct silence *s);
void global_silences_changed(struct global *g, const struct silence *s, bool created,
                             struct out *out);
/* Expires the silence immediately and cancels any recurrence. Returns the silence, which is valid
 * until the set changes, or NULL if it does not exist or has already ended permanently. */
const struct silence *global_silences_expire(struct global *g, struct str id, struct out *out);
/* Returns the number of firing alerts that match the silence and belong to a team that it covers.
 * If `ret_others` is not NULL, it receives the number of matching alerts of other teams. */
size_t global_silences_count(const struct global *g, const struct silence *s, size_t *ret_others);
