/* Finds the contacts without which an integration cannot reach a user. */
#pragma once

#include "common/core/receivers/receivers_load.h"
#include "common/core/schema/schema_string_visitor.h"

/* Works like config_each_text, but also visits the strings in JSON payloads. */
void integration_each_text(const struct receiver_integration *to, config_text_fn fn, void *arg);
/* Returns each KEY that the integration's settings print as `.User.KEY`. A setting with a condition
 * or a default does not count, because skipping a reachable user would be worse than a failed
 * attempt. Template files are not examined. */
struct str_list integration_needed_contacts(const struct receiver_integration *to, struct arena *a);
