/* Computes the figures of a report from incident summaries. docs/internals/teams.md defines each
 * figure. The result does not depend on the order of the summaries. */
#pragma once

#include "common/base/id_map.h"
#include "global/core/views/report/request.h"
#include "global/core/views/report/summary.h"

enum report_duration { TIME_TO_ACKNOWLEDGE, TIME_TO_RESOLVE, REPORT_DURATIONS };

struct percentiles {
    uint64_t count;
    uint64_t ranked; /* The number of samples that the calculation has passed. */
    int64_t median_s, p90_s;
};

/* The figures of the whole report, an interval, a team, a person or an alert. */
struct report_row {
    struct str name;
    struct str team;       /* For an alert. */
    struct str time_zone;  /* For a person. */
    int64_t start_wall_ms; /* For an interval. */
    uint64_t incidents, low_urgency, escalated, attached, acknowledged;
    uint64_t flaps; /* For an alert. */
    uint64_t pages, night_pages, wake_ups;
    uint64_t messages, night_messages, paged_incidents, night_incidents;
    const struct incident_summary *last_paged, *last_at_night; /* Used during the calculation. */
    struct percentiles durations[REPORT_DURATIONS];
    int64_t on_call_ms;
};

struct report_rows {
    struct report_row *v;
    size_t n, cap;
    struct id_map by_name;
};

struct report_figures {
    struct report_row summary;
    const char *bucket; /* The length of the intervals in `series`. */
    struct report_rows series, teams, people, alerts;
};

/* The result borrows from the request and the summaries. */
struct report_figures report_figures_compute(struct report_request *r,
                                             const struct incident_summary *incidents, size_t n,
                                             struct interval_zones zones);
void report_figures_clear(struct report_figures *f);
