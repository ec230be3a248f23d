/* Visits every string in a loaded configuration by following its schema. */
#pragma once

#include "common/core/schema/schema.h"

/* Called for each nonempty string, including list items and map values. `f` is the field that
 * contains the string. */
typedef void (*config_text_fn)(const struct config_field *f, struct str text, void *arg);

/* Calls `fn` for each string in `config`. Descends into nested sections, except the section named
 * `except`, which may be NULL. Skips fields of kind CONFIG_MATCHERS, CONFIG_ANY, CONFIG_ANY_MAP,
 * CONFIG_NODE, CONFIG_PART and CONFIG_CUSTOM. */
void config_each_text(const struct config_section *section, const void *config, const char *except,
                      config_text_fn fn, void *arg);
