/* Heartbeat monitors: names that have to be heard of again and again. At an edge they are heard of
 * by alerts that their source repeats, at the global tier by jobs that say so.
 *
 * Who was not heard of for its interval is missing, until it is heard of again. The times outlive a
 * restart, in a row for each monitor. After a start, or when this process stood still, everybody
 * gets time to be heard of; who was missing before stays so.
 *
 * Nodes of a cluster tell each other whom they have heard of, and when. Each says only what it has
 * heard itself, so that no word goes round. Times are said as ages: nobody's clock matters. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/monitoring/heartbeat_monitors_load.h"

struct metrics;

/* After a start each monitor has so long, or its interval, if that is shorter. */
#define MONITOR_START_MS (5 * MS_PER_MIN)

struct monitor {
    const struct monitor_rule *rule; /* of the newest configuration; NULL: it is to go */
    char name[MONITOR_NAME_MAX + 1];
    int64_t every_ms;      /* its rule's */
    int64_t since_mono_ms; /* when it was last heard of, or is waited for since */
    int64_t since_wall_ms;
    int64_t own_mono_ms; /* when this node has heard of it; TIME_NEVER: it has not */
    int64_t due_mono_ms; /* missing from then on */
    int64_t stored_wall_ms;
    bool heard;   /* ever */
    bool missing; /* as monitors_run has found */
    bool stored_missing;
    bool raised;          /* the alert stands; its owner's own */
    int64_t said_mono_ms; /* other nodes know that we have heard of it then; the same */
};

struct monitors { /* zeroed at first */
    struct monitor *v;
    size_t n, cap;
    int64_t run_mono_ms; /* when somebody may be missing */
    int64_t say_mono_ms; /* when the others are to hear what we have heard */
    bool changed;        /* there are rows to write */
};

void monitors_clear(struct monitors *m);

/* The rules live until others are given. Who has a new name is waited for from now on. */
void monitors_config(struct monitors *m, const struct monitor_rules *rules, struct now now);
MUST_CHECK int monitors_restore(struct monitors *m, struct str key, struct str value,
                                struct now now, struct err *err);
/* After the rows were given, and when this process stood still. */
void monitors_give_time(struct monitors *m, struct now now);

struct monitor *monitors_find(const struct monitors *m, struct str name); /* NULL */
/* This node has heard of it. */
void monitors_heard(struct monitors *m, struct monitor *of, struct now now);
/* Another node has, so long ago. */
void monitors_heard_ago(struct monitors *m, struct monitor *of, int64_t ago_ms, struct now now);

/* Finds out who is missing. Returns when to come again (mono). */
int64_t monitors_run(struct monitors *m, struct now now);
/* What has changed, as rows of that kind; behind monitors_run. */
void monitors_put_rows(struct monitors *m, uint32_t row_kind, struct out *out);

/* ---- among the nodes of a cluster: docs/formats/gossip.md ---- */

/* False: there is nothing to say now; m->say_mono_ms is the next time. site may be empty. */
bool monitors_say(struct monitors *m, struct str site, struct now now, struct buf *b);
/* What another site's nodes say is ignored. */
MUST_CHECK int monitors_take(struct monitors *m, struct str site, struct str data, struct now now,
                             struct err *err);

/* {"name":…,"state":"waiting|ok|missing","every":…,"last":…}, the latter once it was heard of. */
void monitors_add_json(const struct monitors *m, struct json_writer *w);
const char *monitor_state(const struct monitor *m);
void monitors_metrics(const struct monitors *m, struct metrics *metrics);
