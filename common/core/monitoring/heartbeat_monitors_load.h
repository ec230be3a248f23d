/* Loads the `heartbeats` section of a configuration file, which lists the expected heartbeats and
 * their intervals or schedules. */
#pragma once

#include "common/core/monitoring/cron.h"
#include "common/core/schema/schema.h"

#define MONITORS_MAX 256
#define MONITOR_NAME_MAX 63
#define MONITOR_ALERTNAME "TocsinHeartbeatMissing"
#define JOB_FAILED_ALERTNAME "TocsinJobFailed"

struct monitor_rule {
    struct str name;          /* unique; matches [a-zA-Z0-9][a-zA-Z0-9._-]{0,62} */
    struct matchers matchers; /* selects the alerts that count as heartbeats (edge only) */
    int64_t every_ms;         /* 0 if the monitor has a cron schedule */
    bool wait_for_first;      /* the monitor is not missing before its first heartbeat */
    bool per_site;            /* at a hub, the rule stands for one monitor for each listed site */
    /* These four fields are set only for a job with a cron schedule. */
    struct str cron;
    struct cron schedule;
    struct str time_zone;
    int64_t grace_ms;
    struct str severity; /* severity of the missing-heartbeat alert */
    /* Extra labels for the missing-heartbeat alert. They are sorted and exclude its built-in
     * labels. */
    struct labels labels;
    int line;
};

struct monitor_rules {
    struct monitor_rule *v;
    size_t n;
};

/* The schemas of a monitor on an edge, where alerts are the heartbeats, and on the global tier,
 * where jobs post them. */
extern const struct config_section monitor_section, monitor_job_section;

/* These two functions parse a field of type struct monitor_rules. The caller must free its regular
 * expressions with monitor_rules_clear. */
void monitor_rules_parse(struct config_loader *l, const struct yaml_node *n, void *ret);
void monitor_jobs_parse(struct config_loader *l, const struct yaml_node *n, void *ret);
void monitor_rules_clear(struct monitor_rules *r);

/* Returns the labels of a job's alert. `r` is NULL if the monitor is no longer configured. */
struct labels monitor_job_labels(const struct monitor_rule *r, struct str name,
                                 struct str alertname, struct arena *a);
/* Returns the title of an incident after an alert with this alertname and `name` label has joined
 * it. `title` is the current title, or "" if there is none. For TocsinHeartbeatMissing, the title
 * lists the names of the missing heartbeats. For other alerts, it is the first alertname. The
 * result may point into the arguments. */
struct str monitor_title(struct str title, struct str alertname, struct str name, struct arena *a);
