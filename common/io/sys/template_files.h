/* Template files, by patterns as a configuration's `templates` has them. */
#pragma once

#include "common/core/schema/schema.h"
#include "common/core/template/template.h"

/* The defaults and all files that the patterns name, in their order. Every file that can't be read
 * or parsed is a mistake; then -EINVAL and no set. A pattern without files, an empty file and one
 * in an old code page are none, as in Alertmanager, but doubts of the set. */
MUST_CHECK int template_files_load(struct str_list patterns, struct template_set **ret,
                                   struct mistakes *m);
