/* Finds the phone numbers and email addresses of a user that the user's receivers cannot send
 * to. */
#pragma once

#include "common/base/err.h"
#include "global/core/config/config.h"

void check_contacts(const struct person *p, struct error_list *ret);
