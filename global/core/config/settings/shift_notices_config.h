/* The `shift_notices` section of global.yml, which turns on notifications about shifts. */
#pragma once

#include "common/core/schema/schema.h"

struct shift_notices_config {
    int64_t reminder_ms; /* How long before a shift its reminder is sent, or 0 for no reminders. */
    bool handover;
    struct str daily; /* The local time of the daily notice as written, or "" for no notice. */
    int64_t daily_ms; /* The same time, counted from midnight. */
    bool skips_announcements; /* Set for a dry run. It is not a key of the section. */
};
extern const struct config_section shift_notices_section;
