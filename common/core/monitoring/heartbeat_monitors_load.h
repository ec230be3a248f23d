/* `heartbeats` in configuration files: who has to be heard of, and how often. */
#pragma once

#include "common/core/schema/schema.h"

#define MONITORS_MAX 256
#define MONITOR_NAME_MAX 63
#define MONITOR_ALERTNAME "TocsinHeartbeatMissing"

struct monitor_rule {
    struct str name;          /* 1 to 63 of a-z, A-Z, 0-9, '.', '_' and '-'; unique */
    struct matchers matchers; /* edge: which alerts are its sign of life */
    int64_t every_ms;
    struct str severity;  /* of the alert, like the labels */
    struct labels labels; /* sorted; none of those that the alert has anyway */
};

struct monitor_rules {
    struct monitor_rule *v;
    size_t n;
};

/* An edge's, which alerts are the signs of life of, and the global tier's: jobs, which say so. */
extern const struct config_section monitor_section, monitor_job_section;

/* Parsers of a field that is a struct monitor_rules. Its regexes are the caller's to clear. */
void monitor_rules_parse(struct config_loader *l, const struct yaml_node *n, void *ret);
void monitor_jobs_parse(struct config_loader *l, const struct yaml_node *n, void *ret);
void monitor_rules_clear(struct monitor_rules *r);

/* What an incident is called in which an alert of that alertname, and label `name`, joins those
 * that gave it the title, "" for none: TocsinHeartbeatMissing is told with whose heartbeat it is,
 * all else by its alertname. May be lent from the arguments. */
struct str monitor_title(struct str title, struct str alertname, struct str name, struct arena *a);
