/* Users and schedules as global.yml describes them. */
#pragma once

#include "common/core/model/user.h"
#include "common/core/mute/interval.h"
#include "common/core/receivers/receivers.h"

#define USERS_MAX 10000
#define USER_RULES_MAX 20
#define USER_AFTER_MS_MAX MS_PER_DAY
#define SCHEDULES_MAX 5000
#define SCHEDULE_LAYERS_MAX 50
#define LAYER_USERS_MAX 500
#define TURN_MS_MIN MS_PER_H
#define TURN_MS_MAX (365 * MS_PER_DAY)

struct user_rule { /* how a person is paged */
    const struct receiver *receiver;
    int64_t after_ms; /* from when they are first paged */
    int line;
};

struct person {
    struct user user;
    const struct user_rule *rules; /* ≥ 1 */
    size_t rules_n;
    struct str calendar; /* what its address hangs on (calendar.h) */
    int line;
};

/* A rotation: one turn after the other, in calendar time. */
struct schedule_layer {
    const struct person *const *people; /* ≥ 1; one may come several times */
    size_t people_n;
    int64_t start_local_ms;     /* of the first turn, as the local clock shows it */
    int64_t every_ms;           /* a turn, by the same clock */
    struct named_interval only; /* its people are on call then; without entries always */
    int line;
};

struct schedule {
    struct str name;
    struct str time_zone;
    const struct schedule_layer *layers; /* ≥ 1; the last one that has somebody holds */
    size_t layers_n;
    struct str calendar; /* as a person's */
    int line;
};
