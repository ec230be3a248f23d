/* Computes how long each user was on call during the period of a report. It uses the recorded
 * shifts (oncall/served_shifts.h), and the current configuration for any time that was not
 * recorded. */
#pragma once

#include "global/core/views/report/request.h"

struct on_call_times {
    struct on_call_time {
        struct str user; /* The user may have been removed from the configuration. */
        int64_t ms;
    } * v;
    size_t n, cap;
};

/* The result is allocated in the request's arena. Time on several schedules counts once. Adds a gap
 * to the request if the result may be incomplete. */
struct on_call_times report_on_call_times(struct report_request *r, struct interval_zones zones);
