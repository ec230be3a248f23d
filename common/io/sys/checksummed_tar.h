/* Writes and unpacks bundles. A bundle is a tar archive whose last member, SHA256SUMS, lists the
 * checksums of the other members in sha256sum(1) format. Users can therefore inspect and verify it
 * with standard tools:
 *
 *     tar xf FILE && sha256sum -c SHA256SUMS
 *
 * Unpacking detects any modified byte and any truncation. A member name consists of up to 99
 * letters, digits, dots, dashes and underscores, and must not start with a dot. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"

#define BUNDLE_MEMBERS_MAX 64
#define BUNDLE_NAME_MAX 99

struct bundle;

/* Creates a bundle file with mode 0600. Returns -EEXIST if the file already exists. */
MUST_CHECK int bundle_new(const char *path, struct bundle **ret, struct err *err);
/* Adds a file with its size and modification time. The file must not change during the call. */
MUST_CHECK int bundle_add_file(struct bundle *b, const char *name, const char *path,
                               struct err *err);
MUST_CHECK int bundle_add_text(struct bundle *b, const char *name, struct str text,
                               struct err *err);
/* Writes the checksums and the end of the archive, and syncs the file. */
MUST_CHECK int bundle_finish(struct bundle *b, struct err *err);
void bundle_free(struct bundle *b); /* Frees b. An unfinished bundle file is left on disk. */

/* Unpacks a bundle into a directory, which must not already contain any of the members. The files
 * get mode 0600. Returns -EBADMSG if the file is corrupt, truncated or not a bundle. In that case,
 * do not use the files that were already unpacked. */
MUST_CHECK int bundle_unpack(const char *path, const char *directory, struct err *err);
