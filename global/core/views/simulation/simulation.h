/* Finds out who would be paged for one alert if no one acknowledged its incident. A simulation is a
 * dry run (dry_run.h) that stops when the escalation ends or begins to repeat. */
#pragma once

#include "global/core/views/simulation/dry_run.h"

/* Longer than any wait for support hours. */
#define SIMULATION_MS_MAX (35 * MS_PER_DAY)
#define SIMULATION_ENTRIES_MAX 1000
#define SIMULATION_TIMERS_MAX 20000
#define SIMULATION_DEFAULT_SITE "unknown"

struct json_writer;
struct rule;
struct simulation;

struct simulation_request {
    struct labels labels;
    struct labels sent_labels; /* Set by simulation_request_complete, before it adds the site. */
    struct str site; /* If empty, the `site` label is used, or else SIMULATION_DEFAULT_SITE. */
    int64_t wall_ms; /* When the alert fires. */
    /* The timeline includes the repetitions that begin up to this long after the alert fires. */
    int64_t repeats_ms;
};

/* Validates the request, sets its site, and makes its `site` label agree. */
MUST_CHECK int simulation_request_complete(struct simulation_request *r, struct arena *a,
                                           struct err *err);
/* Parses and completes the body of an API request. The result is allocated in the arena. */
MUST_CHECK int simulation_request_parse(struct str body, int64_t now_wall_ms, struct arena *a,
                                        struct simulation_request *ret, struct err *err);

/* A page, or a step that has no one to page. */
struct simulation_entry {
    int64_t wall_ms;
    struct dry_run_position at;
    const struct receiver *receiver; /* NULL if no one is on call for the step. */
    const struct person *user;       /* NULL for a shared receiver. */
    const char *method;
    struct str reason;
    bool low_urgency, continues_open_page;
};

enum simulation_end {
    SIMULATION_RUNNING,
    SIMULATION_ENDED,   /* No step follows. A later shift change can still cause a page. */
    SIMULATION_REPEATS, /* The escalation would repeat until someone acknowledges. */
    SIMULATION_LIMIT,   /* The timeline is incomplete. */
};

struct simulation_silence {
    struct str id, created_by, comment;
    int64_t starts_wall_ms, ends_wall_ms;
};

struct simulation_result {
    struct simulation_request request;
    const struct team *team;
    const struct rule *rule;
    /* The urgency when the alert fires. */
    bool low_urgency, waits_for_support_hours;
    struct {
        struct simulation_entry *v;
        size_t n, cap;
    } timeline;
    enum simulation_end end;
    const char *end_reason;
    /* For SIMULATION_REPEATS, when the first repetition begins. Pages that earlier steps have
     * scheduled can come later. */
    int64_t end_wall_ms;
    /* The overrides and silences that were loaded. */
    size_t overrides_n;
    const struct simulation_silence *silences;
    size_t silences_n;
};

/* Starts a simulation for a completed request, which is copied. The start time and the callbacks of
 * `options` are ignored. */
struct simulation *simulation_new(const struct simulation_request *r,
                                  struct dry_run_options options);
void simulation_free(struct simulation *s);
/* Runs one timer of the simulated node. Returns false when the result is complete. */
bool simulation_step(struct simulation *s);
/* Returns the result, which is valid until the simulation is freed. */
const struct simulation_result *simulation_result(const struct simulation *s);
/* Returns "high", "low", or "wait" if the incident waits for support hours. */
const char *simulation_urgency(const struct simulation_result *r);

/* Writes the result as members of an object. `node` names the global node whose overrides and
 * silences were used, and is empty for a simulation of files. */
void simulation_write(struct json_writer *w, const struct simulation_result *r, struct str node);
