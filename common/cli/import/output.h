/* Writes the result of an import. The files are written and checked in a temporary directory, which
 * is then renamed, so the output directory is either complete or absent. */
#pragma once

#include "common/cli/import/readers/reader.h"

/* Fails if the directory cannot be created. An existing directory is never changed. */
MUST_CHECK int import_output_check(const char *directory, struct err *err);
/* Writes the translated account, compares the files with the rendering, and fills in `report`. */
MUST_CHECK int import_output_write(const struct reader *r, const char *directory, struct str base,
                                   struct buf *report, size_t *ret_differences, struct err *err);
