/* Every text of a loaded configuration, found by its tables. */
#pragma once

#include "common/core/schema/schema.h"

/* f: the row it stands in; lists and maps give each of their texts. Empty ones are left out. */
typedef void (*config_text_fn)(const struct config_field *f, struct str text, void *arg);

/* Sections are entered, but for the one named by `except` (a section's name; NULL: none). What is
 * CONFIG_ANY or CUSTOM is not looked into. */
void config_each_text(const struct config_section *section, const void *config, const char *except,
                      config_text_fn fn, void *arg);
