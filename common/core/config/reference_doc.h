/* Generates the configuration reference document from the schema tables. */
#pragma once

#include "common/core/schema/schema.h"

/* Appends the reference as Markdown. The caller passes in the schemas of the federation file and
 * global.yml, because common/core cannot depend on the tiers that define them. */
void config_reference_add(struct buf *b, const struct config_section *federation,
                          const struct config_section *global, const struct config_section *team);

/* Returns a description of a receiver's keys. It is for documentation only and cannot be loaded,
 * because receivers_load parses these keys itself. */
const struct config_section *config_receiver_section(struct arena *a);
