/* Keeps the last good versions of the team files in the database, so that backups contain them. See
 * docs/formats/global-store.md. */
#pragma once

#include "common/base/buf.h"

#define STORED_VERSIONS_PREFIX "last-good/" /* Key prefix of the GLOBAL_ROW_META rows. */
#define STORED_VERSIONS_PARTS_MAX 129

struct out;

/* Replaces the rows of the text `old` with those of `text`. */
void stored_versions_put(struct str old, struct str text, struct out *out);

struct stored_versions {
    struct buf parts[STORED_VERSIONS_PARTS_MAX];
};

/* Collects the rows in any order, and ignores all other rows. `s` must start out zeroed. */
void stored_versions_add_row(struct stored_versions *s, uint32_t kind, struct str key,
                             struct str value);
/* Appends the text of the collected rows to `to`, and frees them. */
void stored_versions_take(struct stored_versions *s, struct buf *to);
