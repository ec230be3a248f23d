/* Generates JSON Schemas (draft-07) from the schema tables, so that editors can complete and
 * validate configuration files. */
#pragma once

#include "common/core/schema/schema.h"

/* Appends the JSON Schema of a file in one of tocsin's own formats. The schema is less strict than
 * the loader, because it must never flag a file that the loader accepts. */
void config_json_schema_add(struct buf *b, const char *title, const struct config_section *file);
