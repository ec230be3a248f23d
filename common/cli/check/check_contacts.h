/* Finds the phone numbers and email addresses of a user that the user's receivers cannot send
 * to. */
#pragma once

#include "common/base/err.h"
#include "global/core/config/config.h"

void check_contacts(const struct person *p, struct error_list *ret);

/* A recipient of a standby step who comes from the site's roster. */
struct roster_recipient {
    struct str site;
    struct str schedule, user;       /* One of them is "". */
    const struct receiver *receiver; /* NULL if it is not known. */
    int line;
};

/* Warns if the roster lacks a contact key that the receiver needs, or has an unusable contact. */
void check_roster_contacts(const struct global_config *c, const struct roster_recipient *to,
                           struct error_list *ret);
