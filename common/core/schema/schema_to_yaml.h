/* Writes a loaded configuration struct as YAML that can be loaded again. Defaults are included,
 * secrets are replaced with <secret>, and keys appear in schema order. */
#pragma once

#include "common/core/schema/schema.h"

/* Writes each field on a new line, indented by `indent` spaces. An unset field is omitted unless it
 * is marked `always` or has a nonzero default. */
void config_write(struct buf *b, unsigned indent, const struct config_section *section,
                  const void *base);
/* Like config_write, but writes a YAML list item with the dash at `indent`. Writes "- {}" if all
 * fields are omitted. */
void config_write_item(struct buf *b, unsigned indent, const struct config_section *section,
                       const void *base);

void config_write_indent(struct buf *b, unsigned indent);
/* Writes a YAML string, quoting it if it could be read as another type. */
void config_write_str(struct buf *b, struct str s);
/* These functions write a list or a map after a "key:" that the caller wrote at `indent`. */
void config_write_items(struct buf *b, unsigned indent, struct str_list list);
void config_write_pairs(struct buf *b, unsigned indent, struct labels pairs);
/* Writes a duration in Go's format, such as 1m30s or 0s. */
void config_write_go_duration(struct buf *b, int64_t ms);
