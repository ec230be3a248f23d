/* Parses and runs scenario files. Each scenario is an alert with expectations about its team, its
 * rule, its urgency and who is paged. docs/internals/teams.md describes the format. */
#pragma once

#include "common/core/schema/diagnostics.h"
#include "global/core/views/simulation/simulation.h"

#define SCENARIOS_MAX 10000
#define SCENARIO_PAGES_MAX 1000

struct scenario_env {
    struct global_config *config; /* If NULL, the file is only validated. */
    struct template_zones zones;
    int64_t now_wall_ms; /* The time of the scenarios that do not set one. */
};

/* Runs every scenario. Appends a description of each failure to `out`, followed by a summary line.
 * Returns 0 if all scenarios pass, and 1 if any fails. If the file is invalid, runs nothing, adds
 * the errors to `report` and returns -EINVAL. The report's name is used as the file's name. */
MUST_CHECK int scenarios_run(struct str text, const struct scenario_env *env,
                             struct config_report *report, struct buf *out);

/* ---- the parsed file (scenario_file.c) ---- */

/* Describes pages. An empty string or a time of -1 matches any page. */
struct page_pattern {
    struct str user, receiver, method;
    int64_t at_ms, within_ms; /* Measured from when the alert fires. */
};

struct page_patterns {
    struct page_pattern *v;
    size_t n;
};

struct scenario {
    struct str name;
    struct simulation_request request;
    struct str team, rule, urgency; /* Each is empty if the scenario does not check it. */
    struct page_patterns paged, not_paged;
    int line;
};

struct scenarios {
    struct scenario *v;
    size_t n;
};

/* The result is allocated in the arena, and is usable only if the report has no errors. */
struct scenarios scenarios_parse(struct str text, int64_t now_wall_ms, struct arena *a,
                                 struct config_report *report);
