/* The users and on-call schedules defined in global.yml. */
#pragma once

#include "common/core/model/user.h"
#include "common/core/mute/time_interval.h"
#include "common/core/receivers/receivers_load.h"

#define USERS_MAX 10000
#define USER_RULES_MAX 20
#define USER_AFTER_MS_MAX MS_PER_DAY
#define SCHEDULES_MAX 5000
#define SCHEDULE_LAYERS_MAX 50
#define LAYER_USERS_MAX 500
#define TURN_MS_MIN MS_PER_H
#define TURN_MS_MAX (365 * MS_PER_DAY)

struct user_rule { /* A notification rule, which defines one way to page a user. */
    const struct receiver *receiver;
    int64_t after_ms; /* Delay after the user is first paged. */
    int line;
};

struct person {
    struct user user;
    const struct user_rule *rules; /* At least one. */
    size_t rules_n;
    /* Arbitrary string from which the user's secret calendar URL is derived. See
     * api/calendar_feed.h. */
    struct str calendar;
    int line;
};

/* A rotation in which users take turns. Turns are measured in local calendar time. */
struct schedule_layer {
    const struct person *const *people; /* At least one. A user may appear several times. */
    size_t people_n;
    int64_t start_local_ms; /* Start of the first turn, in local time. */
    int64_t every_ms;       /* Length of a turn, in local time. */
    struct named_interval
        time_intervals; /* Times at which the layer applies. If empty, it always applies. */
    int line;
};

struct schedule {
    struct str name;
    struct str time_zone;
    /* At least one. The last layer that has a person on call takes precedence. */
    const struct schedule_layer *layers;
    size_t layers_n;
    struct str calendar; /* Arbitrary string from which the secret calendar URL is derived. */
    int line;
};
