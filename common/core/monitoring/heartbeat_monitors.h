/* Heartbeat monitors detect when a named heartbeat stops arriving. On an edge, the heartbeats are
 * alerts that their sender keeps repeating. On the global tier, they are requests posted by jobs.
 * This module owns the state of the monitors.
 *
 * A monitor that has received no heartbeat for its interval is missing until the next one arrives.
 * Each monitor has a database row, so its times survive a restart. After a start, or after the
 * process was suspended, every monitor gets a grace period, but a monitor that was already missing
 * stays missing.
 *
 * The nodes of a cluster send each other the heartbeats that they have received. A node reports
 * only those that it received directly, so reports cannot circulate. Times are sent as ages, so
 * clock differences do not matter. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/monitoring/heartbeat_monitors_load.h"

struct metrics;

/* Grace period after a start. A monitor with a shorter interval gets that interval instead. */
#define MONITOR_START_MS (5 * MS_PER_MIN)

struct monitor {
    /* from the current configuration; NULL if the monitor is to be deleted */
    const struct monitor_rule *rule;
    char name[MONITOR_NAME_MAX + 1];
    int64_t every_ms; /* the rule's interval */
    /* time of the last heartbeat, or when the wait for the first one began */
    int64_t since_mono_ms;
    int64_t since_wall_ms;
    /* when this node last received a heartbeat directly; TIME_NEVER if never */
    int64_t own_mono_ms;
    int64_t due_mono_ms; /* when the monitor becomes missing */
    int64_t stored_wall_ms;
    bool received; /* at least one heartbeat has been received */
    bool missing;  /* result of the last monitors_run */
    bool stored_missing;
    bool raised; /* the missing-heartbeat alert is firing; maintained by the caller */
    /* The last local heartbeat time that was reported to other nodes. Maintained by the caller. */
    int64_t reported_mono_ms;
};

struct monitors { /* Initialize it with zeros. */
    struct monitor *v;
    size_t n, cap;
    int64_t run_mono_ms;    /* next time at which a monitor may become missing */
    int64_t report_mono_ms; /* when to send the next report to the other nodes */
    bool changed;           /* there are rows to write */
};

void monitors_clear(struct monitors *m);

/* Applies a configuration. `rules` must stay valid until the next call. The interval of a new
 * monitor starts now. */
void monitors_config(struct monitors *m, const struct monitor_rules *rules, struct now now);
MUST_CHECK int monitors_restore(struct monitors *m, struct str key, struct str value,
                                struct now now, struct err *err);
/* Starts the grace period of all monitors that are not missing. Call it after restoring the rows
 * and after the process was suspended. */
void monitors_grant_grace(struct monitors *m, struct now now);

/* Returns the monitor with this name, or NULL. */
struct monitor *monitors_find(const struct monitors *m, struct str name);
/* Records a heartbeat that this node has received. */
void monitors_record_heartbeat(struct monitors *m, struct monitor *monitor, struct now now);
/* Records a heartbeat that another node received ago_ms ago. */
void monitors_record_peer_heartbeat(struct monitors *m, struct monitor *monitor, int64_t ago_ms,
                                    struct now now);

/* Updates which monitors are missing. Returns the monotonic time at which to call it again. */
int64_t monitors_run(struct monitors *m, struct now now);
/* Writes the changed monitors as rows of kind row_kind. Call it after monitors_run. */
void monitors_put_rows(struct monitors *m, uint32_t row_kind, struct out *out);

/* ---- replication within a cluster (docs/formats/gossip.md) ---- */

/* Encodes a report of the heartbeats that this node has received. Returns false if there is nothing
 * to send now. m->report_mono_ms is the time of the next report. `site` may be empty. */
bool monitors_encode_report(struct monitors *m, struct str site, struct now now, struct buf *b);
/* Merges a report from another node. Reports from other sites are ignored. */
MUST_CHECK int monitors_merge_report(struct monitors *m, struct str site, struct str data,
                                     struct now now, struct err *err);

/* Writes an array of {"name":…,"state":"waiting|ok|missing","every":…,"last":…}. "last" is omitted
 * until a heartbeat has been received. */
void monitors_add_json(const struct monitors *m, struct json_writer *w);
const char *monitor_state(const struct monitor *m);
void monitors_metrics(const struct monitors *m, struct metrics *metrics);
