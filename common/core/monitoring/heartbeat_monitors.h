/* Heartbeat monitors detect when a named heartbeat stops arriving. On an edge, the heartbeats are
 * alerts that their sender keeps repeating. On the global tier, they are requests posted by jobs.
 * This module owns the state of the monitors.
 *
 * A monitor that has received no heartbeat for its interval is missing until the next one arrives.
 * A monitor with a cron schedule is missing if no heartbeat arrives within the grace time after a
 * scheduled run. A job's failure report also shows that the job ran, so it moves the deadline too.
 *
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
#include "common/core/monitoring/job_failure.h"

struct findings;
struct metrics;

/* Grace period after a start. A monitor with a shorter interval gets that interval instead. */
#define MONITOR_START_MS (5 * MS_PER_MIN)

struct monitor {
    /* from the current configuration; NULL if the monitor is to be deleted */
    const struct monitor_rule *rule;
    char name[MONITOR_NAME_MAX + 1];
    int64_t every_ms;       /* the rule's interval, or 0 if it has a cron schedule */
    int64_t grace_ms;       /* the rule's grace time, or 0 if it has an interval */
    uint64_t schedule_hash; /* identifies the cron expression and time zone; 0 without them */
    /* No heartbeat is expected for runs up to this time. With an interval, only a failure sets it.
     */
    int64_t covered_wall_ms;
    int64_t expected_wall_ms; /* the first scheduled run after covered_wall_ms, or TIME_NEVER */
    /* time of the last heartbeat, or when the wait for the first one began */
    int64_t since_mono_ms;
    int64_t since_wall_ms;
    /* when this node last received a heartbeat directly; TIME_NEVER if never */
    int64_t own_mono_ms;
    /* When the monitor becomes missing. With a cron schedule, this is only the end of the grace
     * period after a start, because the deadline follows the wall clock. */
    int64_t due_mono_ms;
    int64_t stored_wall_ms;
    uint64_t last_fp;   /* the alert of the last heartbeat; maintained by the caller */
    bool alert_expired; /* that alert has expired; see monitors_set_expired */
    bool received;      /* at least one heartbeat has been received */
    bool missing;       /* result of the last monitors_run */
    bool stored_missing;
    bool raised; /* the missing-heartbeat alert is firing; maintained by the caller */
    /* The last local heartbeat time that was reported to other nodes. Maintained by the caller. */
    int64_t reported_mono_ms;
    struct job_failure failure; /* Call monitors_failure_changed after changing it. */
    int64_t raised_failure_ms;  /* the failure that has an incident; maintained by the caller */
};

struct monitors { /* Initialize it with zeros. */
    struct monitor *v;
    size_t n, cap;
    int64_t run_mono_ms;         /* next time at which a monitor may become missing */
    int64_t report_mono_ms;      /* when to send the next report to the other nodes */
    bool changed;                /* there are rows to write */
    struct interval_zones zones; /* Set it before configuring a cron schedule. */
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

/* Stores whether the alert of the last heartbeat has expired. */
void monitors_set_expired(struct monitors *m, struct monitor *monitor, bool expired);
/* Stores the monitor's changed failure state. If `is_new`, there is a new failure, which counts as
 * a run of the job. */
void monitors_failure_changed(struct monitors *m, struct monitor *monitor, bool is_new,
                              struct now now);

/* Returns whether a heartbeat of this age can still affect the deadline. */
bool monitor_is_recent(const struct monitor *m, int64_t ago_ms);
/* Returns the interval or the grace time, which determines how much delay is harmless. */
int64_t monitor_period_ms(const struct monitor *m);
/* Returns when the monitor becomes or became missing, or TIME_NEVER. */
int64_t monitor_deadline_wall_ms(const struct monitor *m, struct now now);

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

/* Writes the fields "name", "state" (waiting, ok, failed or missing), "every" and "last". A cron
 * schedule has "cron", "time_zone" and "grace" instead of "every". "last" is omitted until a
 * heartbeat has been received. */
void monitor_put_json(const struct monitor *m, struct json_writer *w);
/* Writes an array with an object of these fields for each monitor. */
void monitors_add_json(const struct monitors *m, struct json_writer *w);
const char *monitor_state(const struct monitor *m);
/* Adds the monitors that are missing or have not started. `place` is, for example, "at site fra1".
 */
void monitors_findings(const struct monitors *m, const char *place, struct findings *f);
void monitors_metrics(const struct monitors *m, struct metrics *metrics);
