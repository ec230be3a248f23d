/* The reference page of the configuration files, from the tables that read them. */
#pragma once

#include "common/core/schema/schema.h"

/* Markdown. The tables of the federation file and of global.yml lie above the core. */
void config_reference_add(struct buf *b, const struct config_section *federation,
                          const struct config_section *global);
