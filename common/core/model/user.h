/* The user that a notification is addressed to, available to templates as `.User`. */
#pragma once

#include "common/core/model/labels.h"

struct user {
    struct str name;
    /* Contact details under arbitrary keys, such as email, phone or slack. */
    struct labels contacts;
    struct str time_zone; /* Name in the tz database, or "" to use the global tier's time zone. */
    struct str full_name; /* May be "". */
};
