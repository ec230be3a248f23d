/* Files in one file, each with its SHA-256: a tar archive whose last member, SHA256SUMS, lists the
 * others as sha256sum(1) does. So people can look into it, and check it, without us:
 *
 *     tar xf FILE && sha256sum -c SHA256SUMS
 *
 * A change of any byte, and a missing end, is found when it is read. Names have up to 99 letters,
 * digits, dots, dashes and underscores, and do not begin with a dot. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"

#define BUNDLE_MEMBERS_MAX 64
#define BUNDLE_NAME_MAX 99

struct bundle;

/* A new file of mode 0600; -EEXIST when there is one. */
MUST_CHECK int bundle_new(const char *path, struct bundle **ret, struct err *err);
/* Size and time are the file's; it must not change meanwhile. */
MUST_CHECK int bundle_add_file(struct bundle *b, const char *name, const char *path,
                               struct err *err);
MUST_CHECK int bundle_add_text(struct bundle *b, const char *name, struct str text,
                               struct err *err);
MUST_CHECK int bundle_finish(struct bundle *b, struct err *err); /* and syncs */
void bundle_free(struct bundle *b); /* a file that is not finished stays, unfinished */

/* Unpacks it into a folder where none of the members are yet; they get mode 0600. -EBADMSG when it
 * is damaged, cut off, or no such file: what was unpacked by then is not to be used. */
MUST_CHECK int bundle_unpack(const char *path, const char *folder, struct err *err);
