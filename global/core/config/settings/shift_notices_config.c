#include "global/core/config/settings/shift_notices_config.h"

#include <errno.h>

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    struct shift_notices_config *c = config;
    size_t colon = str_find_char(c->daily, ':');
    uint64_t hour = 0, minute = 0;

    if (c->daily.n == 0)
        return 0;
    if (colon + 3 != c->daily.n || !str_to_u64(str_sub(c->daily, 0, colon), &hour) ||
        !str_to_u64(str_sub(c->daily, colon + 1, c->daily.n), &minute) || hour > 23 || minute > 59)
        return err_set(err, -EINVAL, "daily must be a time from 00:00 to 23:59, such as \"10:00\"");
    c->daily_ms = (int64_t)hour * MS_PER_H + (int64_t)minute * MS_PER_MIN;
    return 0;
}

#define KEYS_OF struct shift_notices_config
static const struct config_field fields[] = {
    KEY_AT(reminder, reminder_ms, DURATION,
           "How long before a shift to remind the incoming on-call engineer, such as `1h`. If "
           "unset or 0, no reminders are sent.",
           .max = 7 * MS_PER_DAY),
    KEY(handover, BOOL,
        "Whether to send the incoming on-call engineer a summary of their teams' open incidents "
        "when a shift starts.",
        .fallback = "false"),
    KEY(daily, STR,
        "Time of day, such as `10:00`, at which each team's on-call engineer gets a list of the "
        "acknowledged, snoozed and manually resolved alerts that have been firing for over 12 "
        "hours. The time zone is that of the first schedule or user in the team's policy, or else "
        "`time_zone`. If unset, no list is sent."),
};
const struct config_section shift_notices_section = {"shift_notices", KEYS(fields), .check = check};
