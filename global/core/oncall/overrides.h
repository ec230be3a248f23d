/* Overrides of schedules: made at any global node, in force at all of them. Each is a register like
 * an incident's position (mirrors.h), under the name "override/ID", so it travels and is stored as
 * those are. It never changes but for being taken back, which is final: nodes may hear of it in any
 * order. They apply in the order of (n, node), and each node counts on from the highest n that it
 * knows. Who is on call: the schedule (schedule.h) with these. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics.h"
#include "global/core/config/schedule.h"

#define OVERRIDE_KEY "override/"
#define OVERRIDES_MAX 5000
#define OVERRIDE_MS_MAX (366 * MS_PER_DAY)
#define OVERRIDES_KEPT_MS (5 * MS_PER_DAY) /* after their end, so that one sees who it was */
#define OVERRIDE_ID_N 16

struct global;
struct global_config;
struct mirror_kind;
struct schedule;

struct override { /* as a person has asked for it; names that the configuration may have lost */
    char id[OVERRIDE_ID_N + 1];
    char schedule[64], user[64], instead_of[64]; /* the latter "": whoever it is */
    bool swap;
    int64_t starts_wall_ms, ends_wall_ms;
    char by[129], comment[257];
    int64_t made_wall_ms;
    uint64_t n;
    char node[IDENTITY_NAME_MAX + 1];
    bool cancelled;
    bool over; /* its end has been told */
};

struct override_list {
    const struct override *v;
    size_t n;
};

extern const struct mirror_kind override_mirror_kind;

/* Once a step; the next wake-up, mono. */
int64_t overrides_step(struct global *g, struct out *out);
void overrides_metrics(const struct global *g, struct metrics *m);

/* Those that hold for the schedule by the present configuration; in the arena. */
struct schedule_overrides overrides_of(const struct global *g, const struct schedule *s,
                                       struct arena *a);
/* The same under another configuration, which `s` belongs to. */
struct schedule_overrides overrides_under(const struct global *g, const struct global_config *c,
                                          const struct schedule *s, struct arena *a);
/* Who is on call now. */
struct shift on_call(const struct global *g, const struct schedule *s);

/* Logs each override that names a user or schedule that the configuration lacks. */
void overrides_log_void(const struct global *g, struct out *out);

/* ---- for the API ---- */

/* The one that says the same, if it is in force and the last word: whoever asks again adds nothing.
 * NULL: there is none. */
const struct override *override_same(const struct global *g, const struct override *o);
/* Completes o and has it in force. False: there is no room. */
bool override_make(struct global *g, struct override *o, struct out *out);
const struct override *override_find(const struct global *g, struct str id); /* NULL */
/* Returns all overrides in the order in which they apply. The list is valid until the next
 * change. */
struct override_list overrides_all(const struct global *g);
void override_cancel(struct global *g, struct str id, struct out *out);
