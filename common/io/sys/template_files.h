/* Loads the template files that match the glob patterns in the configuration's `templates` list. */
#pragma once

#include "common/core/schema/schema.h"
#include "common/core/template/template.h"

/* Loads the default templates and then the files that match the patterns, in order. Each file that
 * cannot be read or parsed adds an error to m, and the function then returns -EINVAL without a set.
 * As in Alertmanager, a pattern without matches, an empty file and a file in a legacy encoding are
 * not errors. They are recorded as warnings in the template set. */
MUST_CHECK int template_files_load(struct str_list patterns, struct template_set **ret,
                                   struct error_list *m);
