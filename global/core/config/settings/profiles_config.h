/* The `profiles` section of global.yml, which lists what people may choose in their profiles, and
 * which contacts their colleagues see. An empty list allows nothing. */
#pragma once

#include "common/core/schema/schema.h"

struct profiles_config {
    struct str_list contacts, visible_contacts, receivers, phone_prefixes, email_domains;
};
extern const struct config_section profiles_section;
